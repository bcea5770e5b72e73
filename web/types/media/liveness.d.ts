export declare class Liveness {
    #private;
    /** @param {(signal: AbortSignal) => Promise<boolean>} listen resolves with whether the source has begun another group */
    constructor(listen: (signal: AbortSignal) => Promise<boolean>);
    /** Bytes have arrived, or the subscription is over. */
    reset(): void;
    /** Time has passed without a byte. Returns whether the rendition has stopped.
     * @param {number} passed @param {boolean} begun it has brought a frame */
    quiet(passed: number, begun: boolean): boolean;
}
/** Resolves with whether a track has begun a later group than one. Of that group it takes only the header.
 * @param {import("../moq.js").Session} session @param {string} broadcast @param {string} name
 * @param {{ after: number, signal: AbortSignal }} options after: -1 = the group that is its newest now */
export declare function nextGroup(session: import("../moq.js").Session, broadcast: string, name: string, { after, signal }: {
    after: number;
    signal: AbortSignal;
}): Promise<boolean>;

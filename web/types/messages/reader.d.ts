export type Session = import("../moq.js").Session;
export type Gap = {
    /**
     * how many groups are missing or incomplete
     */
    groups: number;
    /**
     * another publisher has taken over, so the last messages of the one before may be
     * missing too
     */
    newPublisher: boolean;
    /**
     * the relay or the publisher is gone, and the track was not resumed within maxAge, so
     * messages after the last one may be missing. No message has such a gap: it goes to onGap, once for each break
     */
    brokenOff?: boolean;
};
export type Message = import("./order.js").Frame & {
    gap: Gap | null;
};
export type ReadOptions = {
    /**
     * how far behind the newest message one is still wanted, in milliseconds; default 30,000
     */
    maxAge?: number;
    /**
     * how long messages wait for an earlier one that is missing, in milliseconds; default maxAge
     */
    wait?: number;
    /**
     * the first group that is wanted; default 0
     */
    start?: number;
    /**
     * 0 to 255, higher is more urgent; default 128
     */
    priority?: number;
    /**
     * how much may wait for the page before the oldest is dropped; default 16 MiB
     */
    maxBytes?: number;
    /**
     * is called by the loop with the gap of a message before that message, and when
     * the track has broken off. If it throws, the loop does
     */
    onGap?: (gap: Gap) => void;
};
/** @typedef {import("../moq.js").Session} Session */
/** @typedef {object} Gap What is missing before a message, or after the last.
 * @property {number} groups how many groups are missing or incomplete
 * @property {boolean} newPublisher another publisher has taken over, so the last messages of the one before may be
 *   missing too
 * @property {boolean} [brokenOff] the relay or the publisher is gone, and the track was not resumed within maxAge, so
 *   messages after the last one may be missing. No message has such a gap: it goes to onGap, once for each break */
/** @typedef {import("./order.js").Frame & { gap: Gap | null }} Message */
/** @typedef {object} ReadOptions
 * @property {number} [maxAge] how far behind the newest message one is still wanted, in milliseconds; default 30,000
 * @property {number} [wait] how long messages wait for an earlier one that is missing, in milliseconds; default maxAge
 * @property {number} [start] the first group that is wanted; default 0
 * @property {number} [priority] 0 to 255, higher is more urgent; default 128
 * @property {number} [maxBytes] how much may wait for the page before the oldest is dropped; default 16 MiB
 * @property {(gap: Gap) => void} [onGap] is called by the loop with the gap of a message before that message, and when
 *   the track has broken off. If it throws, the loop does */
/** Read it once with `for await`: each message comes once and in order, and its `gap` says what is missing before it.
 * The loop ends when the track is complete. To leave the loop is to unsubscribe. */
export declare class MessageReader {
    #private;
    /** @param {string} broadcast @param {string} track @param {ReadOptions} [options] */
    constructor(broadcast: string, track: string, options?: ReadOptions);
    /** Aborts when the reader needs no session any more. */
    get signal(): AbortSignal;
    /** Continues on a session, in place of the one before. @param {Session} session */
    attach(session: Session): void;
    /** Ends the loop at once. */
    close(): void;
    /** Makes the loop throw after the messages that have arrived, unless those complete the track.
     * @param {unknown} error */
    fail(error: unknown): void;
    /** @returns {AsyncGenerator<Message>} */
    [Symbol.asyncIterator](): AsyncGenerator<Message>;
}

export type Group = import("../moq.js").Group;
export type Target = {
    broadcast: string;
    track: string;
    maxAge: number;
    priority: number;
    /**
     * rings when the Order has changed
     */
    bell: import("../broadcast.js").Bell;
};
/** @typedef {import("../moq.js").Group} Group */
/** @typedef {object} Target
 * @property {string} broadcast
 * @property {string} track
 * @property {number} maxAge
 * @property {number} priority
 * @property {import("../broadcast.js").Bell} bell rings when the Order has changed */
export declare class Feed {
    #private;
    /** Whether the subscription has brought a group. */
    heard: boolean;
    /** @param {import("../moq.js").Session} session @param {import("./order.js").Order} order @param {Target} target
     * @param {AbortSignal} signal ends the subscription and its fetches */
    constructor(session: import("../moq.js").Session, order: import("./order.js").Order, target: Target, signal: AbortSignal);
    /** Reads the track from a group on. It resolves when the track is complete or the signal aborts, and throws if the
     * track is refused or breaks. Fetches go on until the signal aborts.
     * @param {number} start
     * @param {() => void} progress is called when the track is described, and for each group */
    run(start: number, progress: () => void): Promise<any>;
}

export type Period = {
    watched_ms: number;
    stalls: number;
    stalled_ms: number;
};
/** @typedef {{ watched_ms: number, stalls: number, stalled_ms: number }} Period */
export declare class Stalls {
    #private;
    /** @param {number} now */
    frame(now: number): void;
    /** The relay answers, and the track's frames may be rare: the time since the last one was no stall. @param {number} now */
    alive(now: number): void;
    /** No frame is due: the broadcast is over, or paused. */
    idle(): void;
    /** Call it every TICK. A page that is called much later was asleep, and its frames may have been there.
     * @param {number} now */
    tick(now: number): void;
    /** The page has waited for a relay until now, without ticks. @param {number} now */
    waited(now: number): void;
    /** Returns what has been counted and begins anew, if a report is due. @returns {Period | null} */
    take(): Period | null;
}

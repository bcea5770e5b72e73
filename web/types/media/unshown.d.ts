export declare class Unshown {
    #private;
    /** Frames that came in time and were passed over, except to catch up. */
    dropped: number;
    /** @param {number} now @param {number} pts @param {number | null} position the timestamp that is due */
    put(now: number, pts: number, position: number | null): void;
    /** The picture catches up after a jump or a frame that came late, for as long as it gains on the position. A device that is too
     * slow does not gain. @param {number} now @param {number} pts @param {number} position */
    shown(now: number, pts: number, position: number): void;
    /** How much video is here, is due, and has not been shown. @param {number | null} position */
    overdue(position: number | null): number;
    /** The timestamps begin anew. */
    clear(): void;
}

export class Unshown {
    /** Frames that came in time and were passed over. */
    dropped: number;
    /** @param {number} pts @param {number | null} position the timestamp that is due */
    put(pts: number, position: number | null): void;
    /** @param {number} now @param {number} pts @param {number} position */
    shown(now: number, pts: number, position: number): void;
    /** How much video is here, is due, and has not been shown. @param {number | null} position */
    overdue(position: number | null): number;
    /** The timestamps begin anew. */
    clear(): void;
    #private;
}

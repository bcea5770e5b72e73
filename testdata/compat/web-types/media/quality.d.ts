export class Quality {
    /** What the viewer has chosen; -1 = nothing. */
    fixed: number;
    /** The link does not carry the quality in use. @param {number} now */
    congested(now: number): void;
    /** The index of the quality to play, of so many. @param {number} now @param {number} count */
    choose(now: number, count: number): number;
    #private;
}

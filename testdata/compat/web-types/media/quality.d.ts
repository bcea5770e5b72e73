/** Notices that the pictures of a subscription fall behind, long before a whole group is missed. */
export class Lag {
    /** A picture has arrived. Returns whether the link is too narrow. @param {number} now @param {number} pts in milliseconds */
    arrived(now: number, pts: number): boolean;
    #private;
}
export class Quality {
    /** What the viewer has chosen; -1 = nothing. */
    fixed: number;
    /** Groups were missed. @param {number} now @param {number} count */
    missed(now: number, count: number): void;
    /** The link does not carry the quality in use. @param {number} now */
    congested(now: number): void;
    /** The index of the quality to play, of so many. @param {number} now @param {number} count */
    choose(now: number, count: number): number;
    #private;
}

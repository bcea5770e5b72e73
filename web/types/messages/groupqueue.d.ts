export type Group = import("../moq.js").Group;
/** @typedef {import("../moq.js").Group} Group */
/** Groups that wait are read into memory: unread streams would use up the flow control of the whole session. */
export declare class GroupQueue {
    #private;
    /** How many groups were dropped because they had expired, or did not fit. */
    dropped: number;
    /** @param {number} maxAge for how long a group is worth reading once a newer one has arrived */
    constructor(maxAge: number);
    /** @param {number} now @param {Group} group */
    push(now: number, group: Group): void;
    /** Removes the lowest group that has not expired. @param {number} now @returns {Group | undefined} */
    take(now: number): Group | undefined;
    /** Closes the groups that wait. */
    clear(): void;
}

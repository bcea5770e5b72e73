/** @template {{ frames: { payload: Uint8Array }[] }} Group */
export declare class History<Group extends {
    frames: {
        payload: Uint8Array;
    }[];
}> {
    #private;
    /** The oldest first. */
    groups: Group[];
    /** @param {number} maxAge how long a group is kept once the next has begun @param {number} maxBytes */
    constructor(maxAge: number, maxBytes: number);
    /** Adds a group, after which the one before does not grow any more. @param {number} now @param {Group} group */
    add(now: number, group: Group): void;
}

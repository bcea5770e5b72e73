/** @template {{ frames: { payload: Uint8Array }[] }} Group */
export class History<Group extends {
    frames: {
        payload: Uint8Array;
    }[];
}> {
    /** @param {number} maxAge how long a group is kept once the next has begun @param {number} maxBytes */
    constructor(maxAge: number, maxBytes: number);
    /** The oldest first. */
    groups: Group[];
    /** Adds a group, after which the one before does not grow any more. @param {number} now @param {Group} group */
    add(now: number, group: Group): void;
    #private;
}

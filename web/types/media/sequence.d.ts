/** @template T */
export declare class Sequence<T> {
    #private;
    /** @param {(frame: T) => void} out takes the frames in order */
    constructor(out: (frame: T) => void);
    /** The group at which another subscription has to begin so that no frame is missing; -1 = none has come. */
    get next(): number;
    /** The number of the newest group that has come; -1 = none. */
    get newest(): number;
    /** Whether a group that comes is of another publisher. @param {number} now @param {number} number */
    foreign(now: number, number: number): boolean;
    /** A group has come. Returns what takes its frames, and null at its end; null: it is too late for it.
     * @param {number} number @param {() => void} cancel is called when the group is not wanted any more
     * @returns {((frame: T | null) => void) | null} */
    begin(number: number, cancel: () => void): ((frame: T | null) => void) | null;
    /** The publisher leaves out the numbers from first to last. @param {number} first @param {number} last */
    unused(first: number, last: number): void;
    /** Goes on with a later group where the one that follows does not come in time. Returns how many were passed over.
     * @param {(first: T) => boolean} due says whether the first frame of a group has to be shown by now */
    advance(due: (first: T) => boolean): number;
    /** Cancels the groups that are still on their way. */
    close(): void;
}

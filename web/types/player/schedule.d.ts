/** How many items wait at most, and their bytes. Beyond that the earliest is dropped, and a gap says so. */
export declare const MAX_ITEMS = 4096, MAX_BYTES: number;
export type Item = {
    type: "event" | "message" | "gap";
    detail: Record<string, unknown>;
    time: number;
    duration?: number;
    /**
     * in bytes
     */
    size?: number;
    /**
     * is the same for its repeats
     */
    identity?: string;
    /**
     * its identity outlasts a takeover
     */
    unique?: boolean;
    /**
     * of a message
     */
    group?: number;
};
export type Seen = {
    time: number;
    until: number;
    source: number;
};
export type Due = {
    item: Item;
    late: number;
};
/** @typedef {object} Item
 * @property {"event" | "message" | "gap"} type
 * @property {Record<string, unknown>} detail
 * @property {number} time
 * @property {number} [duration]
 * @property {number} [size] in bytes
 * @property {string} [identity] is the same for its repeats
 * @property {boolean} [unique] its identity outlasts a takeover
 * @property {number} [group] of a message */
/** What is remembered of an item. until: the time up to which it applies, and its publisher repeats it.
 * @typedef {{ time: number, until: number, source: number }} Seen */
/** late: how long after its time it is handed out. @typedef {{ item: Item, late: number }} Due */
/** @param {string} reason @param {string} track "" = any @param {number} [time] @returns {Item} */
export declare const gap: (reason: string, track: string, time?: number) => Item;
export declare class Schedule {
    #private;
    /** Whether a reader that can wait should do so. */
    get crowded(): boolean;
    /** Adds an item, unless it is a repeat. @param {Item} item */
    add(item: Item): void;
    /** Notes that time has passed on the wall clock. @param {number} milliseconds */
    pass(milliseconds: number): void;
    /** Hands out a gap before all that waits for its time. Equal ones count once. @param {Item} item */
    report(item: Item): void;
    /** Removes and returns the next item that is due. @param {number | null} now what is on screen; null = nothing
     * @returns {Due | undefined} */
    next(now: number | null): Due | undefined;
    /** Says where the viewer begins, unless that is known. By default it is the first time on screen.
     * @param {number} start */
    begin(start: number): void;
    /** The viewer has moved: everything is delivered anew from the next frame on. */
    seek(): void;
    /** The video goes on with another clock. What belongs to frames up to end is due now, and the rest never.
     * @param {number} end */
    cut(end: number): void;
}

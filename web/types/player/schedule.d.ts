export const MAX_ITEMS: 4096;
export const MAX_BYTES: number;
export function gap(reason: string, track: string, time?: number): Item;
export class Schedule {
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
    #private;
}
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
/**
 * What is remembered of an item. until: the time up to which it applies, and its publisher repeats it.
 */
export type Seen = {
    time: number;
    until: number;
    source: number;
};
/**
 * late: how long after its time it is handed out.
 */
export type Due = {
    item: Item;
    late: number;
};

export type Frame = {
    payload: Uint8Array;
    /**
     * in units of the timescale
     */
    timestamp: number;
    /**
     * units in a second
     */
    timescale: number;
    /**
     * the number of its group
     */
    group: number;
    /**
     * within the group
     */
    index: number;
};
export type Entry = {
    sequence: number;
    /**
     * those that have not been taken
     */
    frames: Frame[];
    /**
     * how many frames have arrived
     */
    count: number;
    /**
     * the media time of the first frame; NaN before that
     */
    began: number;
    state: "open" | "complete" | "lost";
    /**
     * those that are bringing the group
     */
    streams: Set<{
        close(): void;
    }>;
};
export type Limits = {
    /**
     * how long frames wait for a slow reader once a later group has arrived
     */
    maxAge: number;
    /**
     * how long later groups wait for one that is missing or incomplete
     */
    wait: number;
    /**
     * the most that is kept; beyond it the oldest frames are dropped
     */
    maxBytes: number;
};
/** @typedef {object} Frame
 * @property {Uint8Array} payload
 * @property {number} timestamp in units of the timescale
 * @property {number} timescale units in a second
 * @property {number} group the number of its group
 * @property {number} index within the group */
/** @typedef {object} Entry What has arrived of a group.
 * @property {number} sequence
 * @property {Frame[]} frames those that have not been taken
 * @property {number} count how many frames have arrived
 * @property {number} began the media time of the first frame; NaN before that
 * @property {"open" | "complete" | "lost"} state
 * @property {Set<{ close(): void }>} streams those that are bringing the group */
/** @typedef {object} Limits
 * @property {number} maxAge how long frames wait for a slow reader once a later group has arrived
 * @property {number} wait how long later groups wait for one that is missing or incomplete
 * @property {number} maxBytes the most that is kept; beyond it the oldest frames are dropped */
export declare class Order {
    #private;
    /** How many groups were skipped, wholly or in part, since the caller last set this to 0. */
    skipped: number;
    /** @param {Limits} limits @param {{ group: number, index: number }} start the first frame that is wanted */
    constructor(limits: Limits, start: {
        group: number;
        index: number;
    });
    /** The highest group that has arrived; -1 = none. */
    get newest(): number;
    /** The lowest group that is still needed. */
    get needed(): any;
    /** The position after the newest frame that has arrived. */
    get position(): {
        group: any;
        index: any;
    };
    /** Whether nothing is left to take, and nothing more will come. */
    get done(): boolean;
    /** Whether the track has ended, and no group is needed any more. */
    get complete(): boolean;
    /** When take may return a frame although nothing arrives. */
    get deadline(): any;
    /** Registers a stream that brings a group from its first frame on. Returns null if the group is not needed.
     * @param {number} now @param {number} sequence
     * @param {{ close(): void }} stream is closed when the group is dropped */
    open(now: number, sequence: number, stream: {
        close(): void;
    }): Entry;
    /** Adds a frame, unless another stream has brought it. @param {Entry} entry @param {Frame} frame */
    add(entry: Entry, frame: Frame): void;
    /** Removes a stream. @param {Entry} entry @param {{ close(): void }} stream
     * @param {boolean} complete the stream has brought the whole group */
    close(entry: Entry, stream: {
        close(): void;
    }, complete: boolean): void;
    /** Records that the relay does not have a group. @param {number} sequence */
    lose(sequence: number): void;
    /** Stops waiting for groups below a sequence that have not begun to arrive. @param {number} sequence */
    loseBelow(sequence: number): void;
    /** Records that the publisher leaves out the numbers from first to last. @param {number} first @param {number} last */
    unused(first: number, last: number): void;
    /** Whether a number is known to be left out. @param {number} sequence */
    isUnused(sequence: number): boolean;
    /** Records the end of the track. @param {number} now @param {number} end one past its last group */
    finish(now: number, end: number): void;
    /** Stops waiting for anything: what has arrived can still be taken. */
    seal(): void;
    /** The lowest groups that are needed and that no stream is bringing; to is not included. null = none.
     * expired: their timestamps are more than maxAge behind the newest (moq-lite, Expiration). */
    hole(): {
        from: any;
        to: any;
        expired: boolean;
    };
    /** Returns the next frame, or null if it has to be waited for. @param {number} now */
    take(now: number): Frame;
    /** Tells that the reader has waited until now. @param {number} now */
    waited(now: number): void;
}

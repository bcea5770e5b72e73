/** @typedef {import("./arrivals.js").Arrivals} Arrivals */
export class KeyFrames {
    /** The time between the last two key frames; 0 = unknown. */
    interval: number;
    /** Learns from the subscriptions that play. Audio tells where live is while video has not caught up.
     * @param {Arrivals} video @param {Arrivals} [audio] */
    observe(video: Arrivals, audio?: Arrivals): void;
    /** The time since the last key frame. @param {number} now */
    age(now: number): number;
    /** The time until the next key frame; Infinity = unknown. @param {number} now */
    remaining(now: number): number;
    /** For how long the video freezes if a rendition is subscribed to now.
     * @param {number} now @param {number} speed how many times faster than real time the line carries it */
    freeze(now: number, speed: number): number;
    #private;
}
export type Arrivals = import("./arrivals.js").Arrivals;

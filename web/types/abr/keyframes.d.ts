export type Arrivals = import("./arrivals.js").Arrivals;
export type Position = {
    time: number;
    waits: boolean;
    ahead: number;
};
/** @typedef {import("./arrivals.js").Arrivals} Arrivals */
/** Where a recording plays. time: a timestamp; waits: the clock stands still until video has reached it; ahead: how much has
 * arrived beyond it, of all tracks that have more to bring.
 * @typedef {{ time: number, waits: boolean, ahead: number }} Position */
export declare class KeyFrames {
    #private;
    /** The time between the last two key frames; 0 = unknown. */
    interval: number;
    /** Learns from the tracks that play. Audio tells where live is while video has not caught up.
     * @param {{ video?: Arrivals, audio?: Arrivals, position?: Position }} facts */
    observe({ video, audio, position }: {
        video?: Arrivals;
        audio?: Arrivals;
        position?: Position;
    }): void;
    /** The time since the last key frame, at the live edge or at the position in a recording. @param {number} now */
    age(now: number): number;
    /** The time until the next key frame; Infinity = unknown. @param {number} now */
    remaining(now: number): number;
    /** For how long the video freezes if a rendition begins now.
     * @param {number} now @param {number} speed how many times faster than real time the line carries it */
    freeze(now: number, speed: number): number;
}

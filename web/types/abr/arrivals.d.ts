/** The frames of one subscription. */
export declare class Arrivals {
    #private;
    /** When the first frame began to arrive. */
    began: number;
    /** When the newest group began to arrive. The first does not count: it can be as old as a key frame interval. */
    groupBegan: number;
    /** The timestamp at which the newest group begins, and how long the one before lasted; 0 = unknown. */
    keyFrame: number;
    interval: number;
    /** Since when all frames have been late, and when a new frame, or part of one, last arrived. */
    lateSince: number;
    heard: number;
    /** When the last two groups were given up. */
    misses: number[];
    /** A frame has begun to arrive, and is not complete. @param {number} now @param {number} pts */
    receiving(now: number, pts: number): void;
    /** A frame has arrived. @param {number} now @param {number} pts @param {number} bytes @param {boolean} first of its group */
    frame(now: number, pts: number, bytes: number, first: boolean): void;
    /** A group was given up. @param {number} now */
    missed(now: number): void;
    /** The frames so far count as on time, and so does the next. */
    rebase(): void;
    /** For how long frames have kept arriving late, counted from a time on. Frames that were never sent are not late.
     * @param {number} now @param {number} from */
    lateFor(now: number, from: number): number;
    /** When the fastest frame arrived, less its timestamp. */
    get offset(): number;
    /** By how much the newest frame took longer than the fastest. */
    get lag(): number;
    /** How much media has arrived. A gap before a group counts only for as long as it took, as between slides. */
    get progress(): number;
    /** In bit/s; 0 = not known yet. */
    get bitrate(): number;
}
/** The bytes of all subscriptions. While frames are late, their rate is the line's capacity. */
export declare class Throughput {
    #private;
    /** When the last outage is over for good. A lower bitrate does not help against one. */
    recovered: number;
    /** @param {number} now @param {number} bytes since the last call */
    add(now: number, bytes: number): void;
    /** Whether anything arrives. @param {number} now */
    flowing(now: number): boolean;
    /** The mean from a time on, in bit/s. @param {number} time */
    since(time: number): number;
}

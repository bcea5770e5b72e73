export declare class Pace {
    #private;
    /** Milliseconds that the tracks ask for by themselves. */
    hold: number;
    /** Milliseconds that the page asks for. */
    buffer: number;
    /** Milliseconds to build up gently, because the line is at its limit. */
    reserve: number;
    /** A frame has come. Returns whether the position has gone back for it. @param {number} now @param {number} pts in milliseconds, as now
     * @param {unknown} [way] the subscription that brought it @param {boolean} [audio] */
    came(now: number, pts: number, way?: unknown, audio?: boolean): boolean;
    /** What has come is decoded, which may take longer than the way. @param {number} now @param {number} pts
     * @param {"sound" | "picture"} decoder */
    decoded(now: number, pts: number, decoder: "sound" | "picture"): void;
    /** How far behind the newest frame we are to be. @param {number} now */
    target(now: number): number;
    /** The timestamp that is to be on the screen now, in milliseconds; null: nothing has come. @param {number} now */
    position(now: number): number;
    /** A subscription has ended because it was too slow: nothing has to wait for it. @param {unknown} way */
    drop(way: unknown): void;
    /** Another publisher: what was learnt does not hold. */
    restart(): void;
}
/** Measures how long a decoder takes, one frame at a time. */
export declare class Stopwatch {
    #private;
    /** Milliseconds from its input to its output. */
    takes: number;
    /** A frame goes into the decoder. @param {number} now @param {number} pts */
    start(now: number, pts: number): void;
    /** A frame has come out. Returns whether it was the one that is measured. @param {number} now @param {number} pts */
    stop(now: number, pts: number): boolean;
    /** What is in the decoder may never come out. */
    reset(): void;
}

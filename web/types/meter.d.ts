/** Counts what comes; times are in milliseconds. */
export declare class Meter {
    #private;
    /** @param {number} at when a frame came, by a clock that only goes forward @param {number} size in bytes */
    came(at: number, size: number): void;
    /** Bits a second, of the last second. @param {number} now */
    bitrate(now: number): number;
}
/** @param {number} bits a second */
export declare function showBitrate(bits: number): string;
/** @param {number | null} milliseconds */
export declare function showLatency(milliseconds: number | null): string;

/** @param {number} bits a second */
export function showBitrate(bits: number): string;
/** @param {number | null} milliseconds */
export function showLatency(milliseconds: number | null): string;
/** Counts what comes; times are in milliseconds. */
export class Meter {
    /** @param {number} at when a frame came, by a clock that only goes forward @param {number} size in bytes */
    came(at: number, size: number): void;
    /** Bits a second, of the last second. @param {number} now */
    bitrate(now: number): number;
    #private;
}

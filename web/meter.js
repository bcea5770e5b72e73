// Figures that pages show.

/** How long a frame counts for the bitrate, in milliseconds. */
const WINDOW = 1000;

/** Counts what comes; times are in milliseconds. */
export class Meter {
  #recent = /** @type {{ at: number, size: number }[]} */ ([]);

  /** @param {number} at when a frame came, by a clock that only goes forward @param {number} size in bytes */
  came(at, size) {
    this.#recent.push({ at, size });
    this.#forget(at);
  }

  /** Bits a second, of the last second. @param {number} now */
  bitrate(now) {
    this.#forget(now);
    return this.#recent.reduce((sum, { size }) => sum + size * 8, 0) * 1000 / WINDOW;
  }

  #forget(now) {
    while (this.#recent.length > 0 && this.#recent[0].at <= now - WINDOW) this.#recent.shift();
  }
}

/** @param {number} bits a second */
export function showBitrate(bits) {
  return bits >= 1e6 ? `${(bits / 1e6).toFixed(2)} Mbit/s` : `${Math.round(bits / 1000)} kbit/s`;
}

/** @param {number | null} milliseconds */
export function showLatency(milliseconds) {
  return milliseconds === null ? "–" : `${milliseconds.toFixed(milliseconds < 10 ? 1 : 0)} ms`;
}

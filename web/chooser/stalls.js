// Counts how long frames were due, and how often and how long they failed to come. No clock: times are given, in
// milliseconds.

import { TICK } from "./pulse.js";

/** A stall is a gap between frames of at least GAP, and of FACTOR times the usual gap: slides come slowly. */
const GAP = 500, FACTOR = 4;

/** How much is watched before the first report, and between the others. */
const FIRST = 20_000, PERIOD = 60_000;

/** @typedef {{ watched_ms: number, stalls: number, stalled_ms: number }} Period */

export class Stalls {
  #last = /** @type {number | null} */ (null); // when the last frame came; null = none is due
  #usual = /** @type {number | null} */ (null); // gap, smoothed
  #awake = 0; // when the page was last known to run
  #period = FIRST;
  #watched = 0;
  #stalls = 0;
  #stalled = 0;

  /** @param {number} now */
  frame(now) {
    this.tick(now);
    const last = this.#last;
    this.#last = now;
    if (last === null) return;
    const gap = now - last, usual = this.#usual ?? gap;
    this.#watched += gap;
    if (gap >= Math.max(GAP, FACTOR * usual)) {
      this.#stalls++;
      this.#stalled += gap;
    }
    this.#usual = usual + (Math.min(gap, Math.max(GAP, FACTOR * usual)) - usual) / 8;
  }

  /** The relay answers, and the track's frames may be rare: the time since the last one was no stall. @param {number} now */
  alive(now) {
    if (this.#last === null) return;
    this.#watched += now - this.#last;
    this.#last = now;
  }

  /** No frame is due: the broadcast is over, or paused. */
  idle() {
    this.#last = null;
  }

  /** Call it every TICK. A page that is called much later was asleep, and its frames may have been there.
   * @param {number} now */
  tick(now) {
    if (now - this.#awake > 2 * TICK + GAP) this.idle();
    this.#awake = now;
  }

  /** The page has waited for a relay until now, without ticks. @param {number} now */
  waited(now) {
    if (now - this.#awake < PERIOD) this.#awake = now;
  }

  /** Returns what has been counted and begins anew, if a report is due. @returns {Period | null} */
  take() {
    if (this.#watched < this.#period) return null;
    const period = { watched_ms: Math.round(this.#watched), stalls: this.#stalls, stalled_ms: Math.round(this.#stalled) };
    this.#period = PERIOD;
    this.#watched = this.#stalls = this.#stalled = 0;
    return period;
  }
}

// Notices that the frames of a live track have stopped: a relay that dies says nothing, and
// QUIC takes ten seconds to miss it. No clock: times are given, in milliseconds.

/** How long a live track may be without a frame. */
const LIMIT = 1500;

/** Where other relays have no frames either, it is the publisher that stopped: each time
 * in a row doubles the limit, up to LONGEST. Frames for STEADY end the row. */
const LONGEST = 24_000, STEADY = 5000;

/** How often to ask. A page that is asked much later was asleep itself. */
export const TICK = 250;

export class Pulse {
  #due = /** @type {number | null} */ (null); // when the next frame has to be there; null = none is awaited
  #began = /** @type {number | null} */ (null); // when frames began to come
  #stalls = 0;
  #asked = 0;

  get #limit() {
    return Math.min(LIMIT * 2 ** this.#stalls, LONGEST);
  }

  /** @param {number} now */
  frame(now) {
    this.#began ??= now;
    if (now - this.#began > STEADY) this.#stalls = 0;
    this.#due = now + this.#limit;
  }

  /** The relay answers pings, and the track's frames may be rare: the wait begins anew. @param {number} now */
  alive(now) {
    if (this.#due !== null) this.#due = now + this.#limit;
  }

  /** No frame is awaited: the track is over, or paused. */
  idle() {
    this.#due = this.#began = null;
  }

  /** Another session begins. What was live still is, but has to get there. @param {number} now */
  restart(now) {
    this.#began = null;
    this.alive(now);
  }

  /** Whether frames have stopped; says so once. Ask every TICK. @param {number} now */
  stopped(now) {
    const slept = now - this.#asked > 2 * TICK;
    this.#asked = now;
    if (this.#due === null) return false;
    if (slept) this.#due = Math.max(this.#due, now + this.#limit); // frames wait behind this call
    if (now < this.#due) return false;
    this.#stalls++;
    this.restart(now);
    return true;
  }
}

// Tells a full line from a transcoder that is late: either makes video late while audio is on time. For a moment the player also
// receives a rendition of the publisher, at a lower priority. A full line leaves nothing for that.
// No clock: times are given, in milliseconds.

/** For how long a verdict holds, and how long a check waits for its first byte. */
const VALID = 10_000, TIMEOUT = 1500;

export class LineCheck {
  #since = /** @type {number | null} */ (null);
  #verdict = { at: -Infinity, full: false };

  get running() {
    return this.#since !== null;
  }

  /** Whether the line was found to be full. Begins a check if there is no recent verdict. @param {number} now */
  suspect(now) {
    if (now - this.#verdict.at < VALID) return this.#verdict.full;
    this.#since ??= now;
    return false;
  }

  /** Whether the line was recently found to have room. @param {number} now */
  cleared(now) {
    return !this.#verdict.full && now - this.#verdict.at < VALID;
  }

  /** Whether the check has waited long enough for its first byte. @param {number} now */
  overdue(now) {
    return now - (this.#since ?? now) >= TIMEOUT;
  }

  /** @param {number} now @param {boolean} full */
  conclude(now, full) {
    this.#since = null;
    this.#verdict = { at: now, full };
  }

  /** Ends a check without a verdict. */
  cancel() {
    this.#since = null;
  }
}

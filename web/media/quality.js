// Chooses among the qualities of a recording, by whether its playback runs dry. Live video has abr/rule.js.

/** Milliseconds for which a miss counts. */
const WINDOW = 6000;

/** Milliseconds without a miss until a higher quality is tried, at first and at most. */
const FIRST = 10_000, LONGEST = 160_000;

export class Quality {
  #at = 0; // index of the quality in use; 0 = the best
  #missed = -Infinity;
  #since = 0; // when the quality was taken
  #wait = FIRST;
  #tried = false; // it is higher than what worked before
  /** What the viewer has chosen; -1 = nothing. */
  fixed = -1;

  /** The link does not carry the quality in use. @param {number} now */
  congested(now) {
    this.#missed = now;
  }

  /** The index of the quality to play, of so many. @param {number} now @param {number} count */
  choose(now, count) {
    if (this.fixed >= 0) return Math.min(this.fixed, count - 1);
    const missed = this.#missed > now - WINDOW;
    this.#at = Math.min(this.#at, count - 1);
    if (missed && this.#at < count - 1) {
      if (this.#tried) this.#wait = Math.min(this.#wait * 2, LONGEST); // it was too early
      this.#take(now, this.#at + 1, false);
    } else if (!missed && this.#at > 0 && now - this.#since > this.#wait) {
      this.#take(now, this.#at - 1, true);
    }
    return this.#at;
  }

  #take(now, at, tried) {
    this.#at = at;
    this.#since = now;
    this.#tried = tried;
    this.#missed = -Infinity;
  }
}

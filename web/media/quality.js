// Chooses among the qualities of a picture by what arrives.

/** Groups that may be missed within so many milliseconds before a lower quality is taken. */
const MISSES = 2, WINDOW = 6000;

/** Milliseconds without a miss until a higher quality is tried, at first and at most. */
const FIRST = 10_000, LONGEST = 160_000;

/** Milliseconds: a link is too narrow when all pictures of one period are so much later than the fastest of the last ones. One lost
 * packet delays several pictures too, but those behind them are on time again. */
const LAG = 200, PERIOD = 400, REMEMBERED = 10_000;

/** Notices that the pictures of a subscription fall behind, long before a whole group is missed. */
export class Lag {
  #least = [Infinity, Infinity]; // delay, in this span and the one before
  #span = -Infinity; // when it began
  #since = Infinity; // from when on all were late

  /** A picture has arrived. Returns whether the link is too narrow. @param {number} now @param {number} pts in milliseconds */
  arrived(now, pts) {
    if (now - this.#span > REMEMBERED) {
      this.#least = [Infinity, this.#least[0]];
      this.#span = now;
    }
    this.#least[0] = Math.min(this.#least[0], now - pts);
    this.#since = now - pts > Math.min(...this.#least) + LAG ? Math.min(this.#since, now) : Infinity;
    return now - this.#since >= PERIOD;
  }
}

export class Quality {
  #at = 0; // index of the quality in use; 0 = the best
  #missed = /** @type {number[]} */ ([]);
  #since = 0; // when the quality was taken
  #wait = FIRST;
  #tried = false; // it is higher than what worked before
  /** What the viewer has chosen; -1 = nothing. */
  fixed = -1;

  /** Groups were missed. @param {number} now @param {number} count */
  missed(now, count) {
    for (let i = 0; i < Math.min(count, MISSES); i++) this.#missed.push(now); // numbers may leap
    this.#missed = this.#missed.slice(-MISSES);
  }

  /** The link does not carry the quality in use. @param {number} now */
  congested(now) {
    this.#missed = Array(MISSES).fill(now);
  }

  /** The index of the quality to play, of so many. @param {number} now @param {number} count */
  choose(now, count) {
    if (this.fixed >= 0) return Math.min(this.fixed, count - 1);
    this.#missed = this.#missed.filter((at) => at > now - WINDOW);
    this.#at = Math.min(this.#at, count - 1);
    if (this.#missed.length >= MISSES && this.#at < count - 1) {
      if (this.#tried) this.#wait = Math.min(this.#wait * 2, LONGEST); // it was too early
      this.#take(now, this.#at + 1, false);
    } else if (this.#missed.length === 0 && this.#at > 0 && now - this.#since > this.#wait) {
      this.#take(now, this.#at - 1, true);
    }
    return this.#at;
  }

  #take(now, at, tried) {
    this.#at = at;
    this.#since = now;
    this.#tried = tried;
    this.#missed = [];
  }
}

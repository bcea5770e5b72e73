// Places the stamps of a device on another clock, by when they come: what came soonest was on its way for the shortest time.

/** By how much the clock of a device may be slower than ours. */
const DRIFT = 0.001;

export class Anchor {
  /** From the device's clock to the other. */
  offset = Infinity;
  #last = 0;

  /** When something was taken, at the earliest. @param {number} stamp by the device @param {number} now by the other clock */
  place(stamp, now) {
    this.offset = Math.min(this.offset + Math.max(now - this.#last, 0) * DRIFT, now - stamp);
    this.#last = now;
    return stamp + this.offset;
  }
}

// Measures a subscription while its frames are still incomplete: on a narrow line one key frame can take seconds.

import { Arrivals } from "./arrivals.js";

export class Reception extends Arrivals {
  #groups = /** @type {Map<import("../moq.js").Group, { timescale: number, counted: number }>} */ (new Map());

  /** Follows a group until it is over. @param {import("../moq.js").Group} group @param {number} timescale */
  follow(group, timescale) {
    this.#groups.set(group, { timescale, counted: 0 });
  }

  /** Returns the bytes that have arrived since the last call. @param {number} now in milliseconds */
  poll(now) {
    let bytes = 0, newest = -Infinity;
    for (const [group, state] of this.#groups) {
      bytes += group.received - state.counted;
      state.counted = group.received;
      if (group.over) this.#groups.delete(group);
      else if (group.arriving !== null) newest = Math.max(newest, (group.arriving / state.timescale) * 1000);
    }
    if (newest > -Infinity) this.receiving(now, newest);
    return bytes;
  }
}

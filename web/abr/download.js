// Measures the fetches of a recorded track as if they were a subscription. They are late when they bring media more slowly than
// it plays, and little is left in the buffer. No clock: times are given, in milliseconds.

import { Arrivals } from "./arrivals.js";

/** With so much buffered a track is on time, however rarely it is fetched. */
const COMFORTABLE = 3000;

export class Download extends Arrivals {
  #responses = /** @type {Map<import("../moq.js").Group, number>} */ (new Map()); // with the bytes that were counted
  #reach = -Infinity; // the timestamp of the newest frame

  /** Follows a fetched group until it is over. If those before are complete, the line has kept up, and the wait for this one
   * says nothing of it: near the live edge a group is fetched only once the timeline lists it.
   * @param {import("../moq.js").Group} response */
  follow(response) {
    if ([...this.#responses.keys()].every(({ over }) => over)) this.rebase();
    this.#responses.set(response, 0);
  }

  /** A frame has arrived, and so have all before it.
   * @param {number} now @param {number} pts @param {number} bytes @param {boolean} first of its group */
  frame(now, pts, bytes, first) {
    const { groupBegan } = this;
    super.frame(now, pts, bytes, first);
    this.groupBegan = groupBegan; // see due
    this.#reach = Math.max(this.#reach, pts);
  }

  /** A group is about to play. That is the moment for a trial, however long ago the group arrived. @param {number} now */
  due(now) {
    this.groupBegan = now;
  }

  /** Returns the bytes that have arrived since the last call. @param {number} now @param {number} ahead how much is buffered */
  poll(now, ahead) {
    let bytes = 0;
    for (const [response, counted] of this.#responses) {
      bytes += response.received - counted;
      this.#responses.set(response, response.received);
      if (response.over) this.#responses.delete(response);
    }
    if (bytes > 0 && this.#reach > -Infinity) this.receiving(now, this.#reach + 1); // part of the next frame
    if (ahead >= COMFORTABLE) this.rebase();
    return bytes;
  }
}

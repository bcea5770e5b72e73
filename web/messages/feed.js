// One subscription that fills an Order, with fetches for the groups that it leaves out.

import { clock } from "../chooser/clock.js";

/** How long a group may be missing before it is fetched, and how long a fetch may go unanswered, in milliseconds. */
const FETCH_DELAY = 100, FETCH_TIMEOUT = 3000;

/** The longest wait after fetches that have failed, in milliseconds. */
const LONGEST_RETRY = 1000;

/** How many groups are fetched at once: at first, and at most. */
const FIRST_BATCH = 4, LARGEST_BATCH = 32;

/** The code with which a relay resets the fetch of a group that has expired. */
const EXPIRED = 0x34;

/** @typedef {import("../moq.js").Group} Group */

/** @typedef {object} Target
 * @property {string} broadcast
 * @property {string} track
 * @property {number} maxAge
 * @property {number} priority
 * @property {import("../broadcast.js").Bell} bell rings when the Order has changed */

export class Feed {
  /** Whether the subscription has brought a group. */
  heard = false;
  #session;
  #order;
  #target;
  #signal;
  #timescale = 1;
  #groups = /** @type {Set<Group>} */ (new Set()); // that are being read

  /** @param {import("../moq.js").Session} session @param {import("./order.js").Order} order @param {Target} target
   * @param {AbortSignal} signal ends the subscription and its fetches */
  constructor(session, order, target, signal) {
    this.#session = session;
    this.#order = order;
    this.#target = target;
    this.#signal = signal;
  }

  /** Reads the track from a group on. It resolves when the track is complete or the signal aborts, and throws if the
   * track is refused or breaks. Fetches go on until the signal aborts.
   * @param {number} start
   * @param {() => void} progress is called when the track is described, and for each group */
  async run(start, progress) {
    const { broadcast, track: name, maxAge, priority, bell } = this.#target;
    const track = await this.#session.subscribe(broadcast, name, { maxAge, priority, start, onUnused: this.#onUnused });
    if (this.#signal.aborted) return track.close();
    this.#signal.addEventListener("abort", () => {
      track.close();
      for (const group of this.#groups) group.close();
      bell.ring();
    });
    this.#timescale = track.timescale;
    this.#repair();
    progress();
    for await (const group of track) {
      this.heard = true;
      progress();
      this.#copy(group);
    }
    if (this.#signal.aborted) return;
    this.#order.finish(performance.now(), track.groupEnd ?? this.#order.newest + 1);
    bell.ring();
  }

  #onUnused = (/** @type {number} */ first, /** @type {number} */ last) => {
    if (!this.#signal.aborted) this.#order.unused(first, last);
    this.#target.bell.ring();
  };

  /** Copies the frames of a group into the Order. @param {Group} group */
  async #copy(group) {
    const order = this.#order, { bell } = this.#target, timescale = this.#timescale;
    const entry = this.#signal.aborted ? null : order.open(performance.now(), group.sequence, group);
    if (!entry) return group.close();
    this.#groups.add(group);
    bell.ring();
    let complete = false, index = 0;
    try {
      for await (const { timestamp, payload } of group) {
        order.add(entry, { payload, timestamp, timescale, group: group.sequence, index: index++ });
        bell.ring();
      }
      complete = !this.#signal.aborted; // the loop over a group that we have closed ends without an error too
    } catch {
      // The rest of the group is a hole now.
    }
    this.#groups.delete(group);
    order.close(entry, group, complete);
    bell.ring();
  }

  /** Fetches what stays missing. A relay's subscription may have begun later than ours, and a relay resets groups that
   * it cannot send at once. A hole is filled from its newest group down, as older groups are the first to expire. */
  async #repair() {
    const order = this.#order, { bell } = this.#target;
    for (let delay = FETCH_DELAY; !this.#signal.aborted;) {
      const from = order.hole()?.from;
      if (from === undefined) {
        await bell.next;
        continue;
      }
      await clock.sleep(delay, this.#signal);
      const longer = Math.min(2 * delay, LONGEST_RETRY);
      delay = FETCH_DELAY;
      for (let batch = FIRST_BATCH; !this.#signal.aborted; batch = Math.min(2 * batch, LARGEST_BATCH)) {
        const hole = order.hole();
        if (hole?.from !== from) break;
        const count = hole.expired ? 0 : Math.min(batch, hole.to - from);
        const results = await Promise.all(Array.from({ length: count }, (_, i) => this.#fetch(hole.to - 1 - i)));
        if (results.every((result) => result === "absent")) order.loseBelow(hole.to);
        bell.ring();
        if (results.includes("failed")) delay = longer;
        else if (order.isUnused(hole.to)) delay = 0; // each group of such a track is a hole of its own
        if (results.includes("failed") || count === hole.to - from) break;
      }
    }
  }

  /** Resolves when the group begins to arrive, or does not.
   * @param {number} sequence @param {boolean} [again] it was reset as too old before
   * @returns {Promise<"found" | "failed" | "absent" | "unused">} */
  async #fetch(sequence, again = false) {
    const { broadcast, track, priority } = this.#target, unanswered = new AbortController();
    const timer = setTimeout(() => unanswered.abort(), FETCH_TIMEOUT);
    try {
      this.#copy(await this.#session.fetch(broadcast, track, sequence, { priority, signal: unanswered.signal, onUnused: this.#onUnused }));
      return "found";
    } catch (err) {
      const { name, streamErrorCode } = /** @type {Error & { streamErrorCode?: number }} */ (err);
      if (this.#signal.aborted || (name !== "NotFoundError" && streamErrorCode !== EXPIRED)) return "failed";
      if (this.#order.isUnused(sequence)) return "unused";
      // The relay may have answered from a copy that was still arriving, and has expired for its other readers.
      if (streamErrorCode === EXPIRED && !again) return this.#fetch(sequence, true);
      this.#order.lose(sequence);
      return "absent";
    } finally {
      clearTimeout(timer);
    }
  }
}

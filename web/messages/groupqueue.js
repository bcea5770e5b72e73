// The groups of a subscription that wait for the page. Times are in milliseconds.

import { indexFrom } from "./search.js";

/** How many bytes may wait before the oldest groups are dropped, and what a group counts for besides its data. */
const MAX_BYTES = 16 << 20, GROUP_OVERHEAD = 1024;

/** @typedef {import("../moq.js").Group} Group */

/** Groups that wait are read into memory: unread streams would use up the flow control of the whole session. */
export class GroupQueue {
  /** How many groups were dropped because they had expired, or did not fit. */
  dropped = 0;
  #waiting = /** @type {Group[]} */ ([]); // by sequence
  #sizes = /** @type {Map<Group, number>} */ (new Map()); // of those that wait
  #bytes = 0;
  #taken = /** @type {Group[]} */ ([]); // that the page may still be reading
  #newest = /** @type {Group[]} */ ([]); // the streams of the highest group
  #maxAge;

  /** @param {number} maxAge for how long a group is worth reading once a newer one has arrived */
  constructor(maxAge) {
    this.#maxAge = maxAge;
  }

  /** @param {number} now @param {Group} group */
  push(now, group) {
    const highest = this.#newest[0]?.sequence ?? -1, due = now + this.#maxAge;
    if (group.sequence > highest) for (const older of this.#newest.splice(0)) older.outdate(due);
    if (group.sequence < highest) group.outdate(due);
    else this.#newest = [...this.#newest.filter((other) => !other.over), group];
    this.#waiting.splice(indexFrom(this.#waiting, group.sequence + 1), 0, group);
    this.#measure(group);
    this.#expire(now);
    this.#readAhead(group);
  }

  /** Removes the lowest group that has not expired. @param {number} now @returns {Group | undefined} */
  take(now) {
    this.#expire(now);
    if (this.#waiting.length === 0) return undefined;
    const group = this.#shift();
    this.#taken.push(group);
    return group;
  }

  /** Closes the groups that wait. */
  clear() {
    while (this.#waiting.length > 0) this.#shift().close();
  }

  /** Also ends the loops over expired groups, which notice nothing while they wait for a frame. @param {number} now */
  #expire(now) {
    this.#taken = this.#taken.filter((group) => !group.expired(now) && !group.over);
    while (this.#waiting[0]?.expired(now)) this.#drop();
  }

  /** @param {Group} group */
  async #readAhead(group) {
    const waits = () => this.#sizes.has(group);
    while (waits() && this.#bytes <= MAX_BYTES && (await group.pull()) && waits()) this.#measure(group);
  }

  /** Updates the size of a group that waits, and makes room. @param {Group} group */
  #measure(group) {
    const size = GROUP_OVERHEAD + group.received;
    this.#bytes += size - (this.#sizes.get(group) ?? 0);
    this.#sizes.set(group, size);
    while (this.#bytes > MAX_BYTES && this.#waiting.length > 1) this.#drop();
  }

  #drop() {
    this.#shift().close();
    this.dropped++;
  }

  #shift() {
    const group = /** @type {Group} */ (this.#waiting.shift());
    this.#bytes -= this.#sizes.get(group) ?? 0;
    this.#sizes.delete(group);
    return group;
  }
}

// The media timeline of a recorded track: which group begins when. Times are in milliseconds.

/** How many records are kept. An archive lists about 100,000. */
const MOST = 1_000_000;

/** The length of a group that is assumed while a timeline has only one. */
const USUAL = 2000;

/** A publisher leaves out numbers if fewer than one in ADJACENT of its RECENT newest groups follow another directly. */
const RECENT = 256, ADJACENT = 4;

/** An archive lists at least every WIDEST-th group of a track that has three million, or ten weeks of video. */
const WIDEST = 64;

/** A timeline with fewer entries lists every group. An archive thins it out beyond 100,000, less those that were not on the air. */
const COMPLETE = 10_000;

/** @typedef {{ time: number, group: number }} Entry */

export class Timeline {
  /** Whether it has come. It may be empty all the same: retention has deleted the track. */
  arrived = false;
  #entries = /** @type {Entry[]} */ ([]);
  #sparse = false; // the numbers between two entries are no groups

  /** The newest entry; undefined: there is none. */
  get last() {
    return this.#entries.at(-1);
  }

  /** Takes a frame of the timeline's track: a list of [time, [group, object], date], as MSF defines it. Records that are
   * malformed or out of order are left out.
   * @param {unknown} records @param {boolean} whole it is the first frame of its group, which replaces all before */
  add(records, whole) {
    if (!Array.isArray(records)) throw new Error("a timeline is not a list");
    if (whole) this.#entries = [];
    this.arrived = true;
    for (const record of records) {
      const time = record?.[0], group = record?.[1]?.[0], { last } = this;
      const follows = last ? group > last.group && time >= last.time : group >= 0;
      if (Number.isFinite(time) && Number.isSafeInteger(group) && follows && this.#entries.length < MOST) this.#entries.push({ time, group });
    }
    const recent = this.#entries.slice(-RECENT);
    this.#sparse = ADJACENT * recent.filter(({ group }, i) => group === recent[i - 1]?.group + 1).length < recent.length - 1;
  }

  /** The group that plays at a time, or the first. A long timeline lists only some groups, so between two that are not
   * neighbours it is an estimate. The timeline must not be empty. @param {number} time */
  groupAt(time) {
    const [before, after] = this.#around("time", time);
    if (!after || time <= before.time || this.#sparse) return before.group;
    return before.group + Math.floor(((time - before.time) * (after.group - before.group)) / (after.time - before.time));
  }

  /** When a group begins, in the same way. @param {number} group */
  timeOf(group) {
    const [before, after] = this.#around("group", group);
    if (!after || group <= before.group) return before.time;
    return before.time + ((group - before.group) * (after.time - before.time)) / (after.group - before.group);
  }

  /** Whether a group is listed. @param {number} group */
  lists(group) {
    return this.#around("group", group)[0]?.group === group;
  }

  /** The lowest listed group above one; undefined: there is none. @param {number} group */
  after(group) {
    return this.#entries[this.#count("group", group)]?.group;
  }

  /** The lowest number that is worth fetching after a group that is missing and not listed. Where a long timeline lists only every
   * few groups, as many can lie between the hole and the next entry. @param {number} group */
  afterHole(group) {
    const at = this.#count("group", group), next = this.#entries[at]?.group ?? 0;
    if (this.#sparse) return next;
    const apart = [at - 1, at + 1].map((i) => this.#entries[i]?.group - this.#entries[i - 1]?.group || 1);
    return next + 1 - Math.min(Math.max(...apart), WIDEST);
  }

  /** The lowest number from one on that is worth fetching. @param {number} group */
  from(group) {
    return this.#sparse ? this.after(group - 1) ?? group : group;
  }

  /** Whether a number is among older groups of which some may not be listed, and whose numbers cannot be guessed.
   * @param {number} group */
  obscures(group) {
    return this.#sparse && this.#entries.length >= COMPLETE && group < this.#entries[this.#entries.length - RECENT].group && !this.lists(group);
  }

  /** How long a group lasts on average. */
  get step() {
    const count = this.#sparse ? Math.min(this.#entries.length, RECENT) : this.#entries.length;
    const first = this.#entries[this.#entries.length - count], { last } = this;
    if (!last || last === first) return USUAL;
    return (last.time - first.time) / (this.#sparse ? count - 1 : last.group - first.group);
  }

  /** The last entry at or below a value, or the first of all, and the one that follows it.
   * @param {keyof Entry} key @param {number} value @returns {[Entry, Entry | undefined]} */
  #around(key, value) {
    const at = Math.max(this.#count(key, value) - 1, 0);
    return [this.#entries[at], this.#entries[at + 1]];
  }

  /** How many entries are at or below a value. @param {keyof Entry} key @param {number} value */
  #count(key, value) {
    let low = 0;
    for (let high = this.#entries.length; low < high;) {
      const middle = (low + high) >>> 1;
      if (this.#entries[middle][key] <= value) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

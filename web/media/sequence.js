// Puts frames in order. Groups travel side by side, so that a later one may be there before an earlier one is complete; and
// two sessions may bring the same one while a player moves from relay to relay.

import { Unused } from "../messages/unused.js";

/** Milliseconds after which no group is late any more: one that is older than those of that time comes of another publisher,
 * who has begun to count anew. Before, it has to be so many groups older. */
const LATE = 3000, ANEW = 20;

/** Frames and groups that wait for an earlier group at most. */
const FRAMES = 2000, GROUPS = 256;

/** Sessions that may bring the same group. */
const SESSIONS = 4;

/** @template T */
export class Sequence {
  #groups = /** @type {{ number: number, frames: T[], got: number, over: boolean, cancel: (() => void)[] }[]} */ ([]);
  #next = -1; // the number that follows; -1 = any
  #waiting = 0; // frames
  #marks = /** @type {{ number: number, at: number }[]} */ ([]); // which groups came when, the first from before LATE
  #unused = new Unused();
  #stride = 1; // how far apart the numbers of two groups are, as last declared
  #out;

  /** @param {(frame: T) => void} out takes the frames in order */
  constructor(out) {
    this.#out = out;
  }

  /** The group at which another subscription has to begin so that no frame is missing; -1 = none has come. */
  get next() {
    return this.#next;
  }

  /** The number of the newest group that has come; -1 = none. */
  get newest() {
    return this.#groups.at(-1)?.number ?? Math.max(this.#next - 1, -1);
  }

  /** Whether a group that comes is of another publisher. @param {number} now @param {number} number */
  foreign(now, number) {
    while (this.#marks[1]?.at <= now - LATE) this.#marks.shift();
    const [mark] = this.#marks;
    if (mark && number < mark.number - (mark.at <= now - LATE ? 1 : ANEW * this.#stride)) return true;
    if (!mark || (number > this.#marks.at(-1).number && this.#marks.at(-1).at < now - LATE / 10)) this.#marks.push({ number, at: now });
    return false;
  }

  /** A group has come. Returns what takes its frames, and null at its end; null: it is too late for it.
   * @param {number} number @param {() => void} cancel is called when the group is not wanted any more
   * @returns {((frame: T | null) => void) | null} */
  begin(number, cancel) {
    if (number < this.#next) return null;
    if (this.#next < 0) this.#next = number;
    let group = this.#groups.find((g) => g.number === number);
    if (!group) {
      group = { number, frames: [], got: 0, over: false, cancel: [] };
      this.#groups.push(group);
      this.#groups.sort((a, b) => a.number - b.number);
    }
    if (group.cancel.length >= SESSIONS) return null;
    group.cancel.push(cancel);
    if (this.#groups.length > GROUPS) this.#skip(this.#groups.length - GROUPS);
    let index = 0; // of the next frame of this session
    return (frame) => {
      if (frame === null) group.over ||= index >= group.got;
      else if (index++ === group.got && group.number >= this.#next) {
        group.got++;
        group.frames.push(frame);
        if (++this.#waiting > FRAMES) this.#skip(this.#groups.findIndex((g) => g.frames.length > 0));
      }
      this.#flush();
    };
  }

  /** The publisher leaves out the numbers from first to last. @param {number} first @param {number} last */
  unused(first, last) {
    this.#unused.add(first, last);
    this.#stride = last - first + 2;
    this.#flush();
  }

  /** Goes on with a later group where the one that follows does not come in time. Returns how many were passed over.
   * @param {(first: T) => boolean} due says whether the first frame of a group has to be shown by now */
  advance(due) {
    const at = this.#groups.findLastIndex((g) => g.frames.length > 0 && g.number > this.#next && due(g.frames[0]));
    return at < 0 ? 0 : this.#skip(at);
  }

  /** Cancels the groups that are still on their way. */
  close() {
    for (const group of this.#groups) for (const cancel of group.cancel) cancel();
  }

  /** Goes on with the group at an index. Returns how many were passed over. @param {number} at */
  #skip(at) {
    const passed = this.#unused.groups(this.#next, this.#groups[at].number);
    for (const late of this.#groups.splice(0, at)) {
      this.#waiting -= late.frames.length;
      for (const cancel of late.cancel) cancel();
    }
    this.#next = this.#groups[0].number;
    this.#flush();
    return passed;
  }

  #flush() {
    while (this.#groups[0]?.number <= this.#unused.skip(this.#next)) {
      const [group] = this.#groups, frames = group.frames.splice(0);
      this.#next = group.number;
      this.#waiting -= frames.length;
      for (const frame of frames) this.#out(frame);
      if (!group.over) return;
      this.#groups.shift();
      this.#next++;
    }
  }
}

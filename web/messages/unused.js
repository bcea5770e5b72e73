// The group numbers that a publisher has declared unused, as when it numbers its groups by their timestamps.

import { indexFrom } from "./search.js";

/** How many ranges are remembered. The lowest are forgotten, or the highest while a reader learns those of the past. */
const MOST = 2048;

export class Unused {
  /** Ascending and without overlaps. sequence: the last number. @type {{ first: number, sequence: number }[]} */
  #ranges = [];

  /** Adds the numbers from first to last. @param {number} first @param {number} last */
  add(first, last) {
    const at = indexFrom(this.#ranges, first - 1);
    let end = at;
    for (; this.#ranges[end]?.first <= last + 1; end++) {
      first = Math.min(first, this.#ranges[end].first);
      last = Math.max(last, this.#ranges[end].sequence);
    }
    this.#ranges.splice(at, end - at, { first, sequence: last });
    if (this.#ranges.length > MOST) this.#ranges.splice(at < MOST / 2 ? -1 : 0, 1);
  }

  /** The lowest number from one on that may be a group. @param {number} from */
  skip(from) {
    const range = this.#ranges[indexFrom(this.#ranges, from)];
    return range?.first <= from ? range.sequence + 1 : from;
  }

  /** The lowest unused number from one on; Infinity: none is known. @param {number} from */
  next(from) {
    return Math.max(from, this.#ranges[indexFrom(this.#ranges, from)]?.first ?? Infinity);
  }

  /** How many numbers may be groups, from one to below another. @param {number} from @param {number} to */
  groups(from, to) {
    let count = to - from;
    for (let at = indexFrom(this.#ranges, from); from < to && this.#ranges[at]?.first < to; at++) {
      count -= Math.min(this.#ranges[at].sequence + 1, to) - Math.max(this.#ranges[at].first, from);
    }
    return count;
  }
}

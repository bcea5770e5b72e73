// Holds events and messages until their frame is shown, and hands out each once, in the order of their times. No clock:
// times are given, in milliseconds on the video's clock.

import { LINGER } from "../media/records.js";

/** How many items wait at most, and their bytes. Beyond that the earliest is dropped, and a gap says so. */
export const MAX_ITEMS = 4096, MAX_BYTES = 8 << 20;

/** How many identities are remembered. One that is repeated stays among them. */
const MAX_SEEN = 2 * MAX_ITEMS;

/** Times in records are whole milliseconds, and those of frames are not. */
const ROUNDING = 0.5;

/** A message that is so far ahead of the video was stamped by another clock. */
const OTHER_CLOCK = 60_000;

/** After a takeover, what the new source has sent up to so long before its first frame on screen is still delivered. */
const GRACE = 3000;

/** Messages from before the viewer's start arrive in parts. So long a silence shows that the last group is there. */
const SETTLE = 300;

/** @typedef {object} Item
 * @property {"event" | "message" | "gap"} type
 * @property {Record<string, unknown>} detail
 * @property {number} time
 * @property {number} [duration]
 * @property {number} [size] in bytes
 * @property {string} [identity] is the same for its repeats
 * @property {boolean} [unique] its identity outlasts a takeover
 * @property {number} [group] of a message */

/** What is remembered of an item. until: the time up to which it applies, and its publisher repeats it.
 * @typedef {{ time: number, until: number, source: number }} Seen */

/** late: how long after its time it is handed out. @typedef {{ item: Item, late: number }} Due */

/** @param {string} reason @param {string} track "" = any @param {number} [time] @returns {Item} */
export const gap = (reason, track, time = 0) => ({ type: "gap", detail: { reason, track }, time });

export class Schedule {
  #waiting = /** @type {Item[]} */ ([]); // by time, and then as they came
  #bytes = 0;
  #overdue = /** @type {Due[]} */ ([]); // handed out first, whatever the time
  #seen = /** @type {Map<string, Seen>} */ (new Map()); // by identity, the newest last
  #source = 0; // counts the clocks that the video has had
  #start = /** @type {number | null} */ (null); // where the viewer began to watch; null = not yet
  #grace = 0;
  #begun = false; // a message has been handed out since then
  #silence = 0; // since the last item was added

  /** Whether a reader that can wait should do so. */
  get crowded() {
    return this.#waiting.length >= MAX_ITEMS / 2 || this.#bytes >= MAX_BYTES / 2;
  }

  /** Adds an item, unless it is a repeat. @param {Item} item */
  add(item) {
    if (this.#repeats(item)) return;
    this.#silence = 0;
    this.#waiting.splice(this.#waiting.findLastIndex((other) => other.time <= item.time) + 1, 0, item);
    this.#bytes += item.size ?? 0;
    while (this.#waiting.length > MAX_ITEMS || this.#bytes > MAX_BYTES) {
      this.#shift();
      this.report(gap("overflow", ""));
    }
  }

  /** Notes that time has passed on the wall clock. @param {number} milliseconds */
  pass(milliseconds) {
    this.#silence += milliseconds;
  }

  /** Hands out a gap before all that waits for its time. Equal ones count once. @param {Item} item */
  report(item) {
    const { reason, track } = item.detail;
    if (this.#overdue.some(({ item: { detail } }) => detail.reason === reason && detail.track === track)) return;
    this.#overdue.push({ item, late: 0 });
  }

  /** Removes and returns the next item that is due. @param {number | null} now what is on screen; null = nothing
   * @returns {Due | undefined} */
  next(now) {
    if (this.#overdue.length > 0 || now === null) return this.#overdue.shift();
    this.#start ??= now - this.#grace;
    while (this.#waiting[0]?.type === "message" && this.#waiting[0].time > now + OTHER_CLOCK) {
      this.#shift();
      this.report(gap("clock", ""));
    }
    while (this.#waiting.length > 0 && !this.#applies(this.#waiting[0])) this.#shift();
    return this.#overdue.shift() ?? (this.#catchingUp ? undefined : this.#takeDue(now));
  }

  /** Says where the viewer begins, unless that is known. By default it is the first time on screen.
   * @param {number} start */
  begin(start) {
    this.#start ??= start;
  }

  /** The viewer has moved: everything is delivered anew from the next frame on. */
  seek() {
    this.#waiting = [];
    this.#overdue = [];
    this.#seen.clear();
    this.#bytes = this.#grace = 0;
    this.#start = null;
    this.#begun = false;
  }

  /** The video goes on with another clock. What belongs to frames up to end is due now, and the rest never.
   * @param {number} end */
  cut(end) {
    for (let due = this.#takeDue(end); due; due = this.#takeDue(end)) this.#overdue.push(due);
    // The next source may bring the others again.
    for (const { identity } of this.#waiting.splice(0)) this.#seen.delete(identity ?? "");
    this.#bytes = 0;
    this.#start = null;
    this.#begun = false;
    this.#grace = GRACE;
    this.#source++;
  }

  /** Whether all messages that wait are from before the viewer's start, and more of those may follow. */
  get #catchingUp() {
    const last = this.#waiting.at(-1), past = last?.type === "message" && last.time < Number(this.#start) - 1;
    return past && !this.#begun && !this.crowded && this.#silence < SETTLE;
  }

  /** @param {number} now @returns {Due | undefined} */
  #takeDue(now) {
    while (this.#waiting[0]?.time <= now + ROUNDING) {
      const item = this.#shift();
      if (!this.#applies(item)) continue;
      this.#begun ||= item.type === "message";
      return { item, late: Math.max(now - item.time, 0) };
    }
    return undefined;
  }

  /** Of what lies before the viewer's start, events that still last are delivered, and the last group of messages,
   * which has the state of its track. After the first message none is left out. @param {Item} item */
  #applies({ time, duration = 0, group }) {
    const start = this.#start ?? Infinity;
    if (this.#begun || time + duration >= start - 1) return true;
    if (group === undefined || this.#start === null) return false;
    return !this.#waiting.some((other) => other.time < start - 1 && Number(other.group) > group);
  }

  #shift() {
    const item = /** @type {Item} */ (this.#waiting.shift());
    this.#bytes -= item.size ?? 0;
    return item;
  }

  /** Remembers an item, and returns whether it was known. @param {Item} item */
  #repeats(item) {
    const { identity, time, duration = 0 } = item, source = this.#source;
    if (identity === undefined) return false;
    const known = this.#seen.get(identity), repeats = known !== undefined && this.#same(known, item);
    this.#seen.delete(identity);
    const seen = { time, until: time + duration + LINGER, source };
    this.#seen.set(identity, known?.source === source && repeats ? known : seen);
    if (this.#seen.size > MAX_SEEN) this.#seen.delete(this.#seen.keys().next().value ?? "");
    return repeats;
  }

  /** A source may use an identity again once its item no longer applies, and another source at any time. A unique item
   * that a takeover has moved lies at the start of the new source. @param {Seen} known @param {Item} item */
  #same(known, { time, unique = false }) {
    if (known.source === this.#source) return time <= known.until;
    return known.time === time || unique && time <= (this.#start ?? Infinity) + GRACE + LINGER;
  }
}

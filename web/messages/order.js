// Puts the frames of one publisher's track in order, whichever subscriptions and fetches bring them, and counts what is
// missing. It does no IO and reads no clock. Times are in milliseconds.

import { indexFrom } from "./search.js";
import { Unused } from "./unused.js";

/** The bytes that a group and a frame count for besides their payload. */
const GROUP_OVERHEAD = 256, FRAME_OVERHEAD = 128;

/** @typedef {object} Frame
 * @property {Uint8Array} payload
 * @property {number} timestamp in units of the timescale
 * @property {number} timescale units in a second
 * @property {number} group the number of its group
 * @property {number} index within the group */

/** @typedef {object} Entry What has arrived of a group.
 * @property {number} sequence
 * @property {Frame[]} frames those that have not been taken
 * @property {number} count how many frames have arrived
 * @property {number} began the media time of the first frame; NaN before that
 * @property {"open" | "complete" | "lost"} state
 * @property {Set<{ close(): void }>} streams those that are bringing the group */

/** @typedef {object} Limits
 * @property {number} maxAge how long frames wait for a slow reader once a later group has arrived
 * @property {number} wait how long later groups wait for one that is missing or incomplete
 * @property {number} maxBytes the most that is kept; beyond it the oldest frames are dropped */

export class Order {
  /** How many groups were skipped, wholly or in part, since the caller last set this to 0. */
  skipped = 0;
  #limits;
  #entries = /** @type {Entry[]} */ ([]); // by sequence, none below #head
  #head; // the group whose turn it is
  #had; // how many frames of the first group were delivered before this Order was made
  #first;
  #settled; // all groups below it are complete or lost
  #lostBelow = 0; // groups below it that have no entry will not come
  #unused = new Unused();
  #newest = -1;
  #edge = -Infinity; // the latest media time
  #end = Infinity; // one past the last group
  #sealed = false;
  #bytes = 0;
  #idleAt = -Infinity; // until when the reader last waited for a frame
  #damaged = -1; // the group that skipped has counted last
  #arrivals = /** @type {{ sequence: number, at: number }[]} */ ([]); // of each group that was the newest, above #head

  /** @param {Limits} limits @param {{ group: number, index: number }} start the first frame that is wanted */
  constructor(limits, start) {
    this.#limits = limits;
    this.#head = this.#first = this.#settled = start.group;
    this.#had = start.index;
  }

  /** The highest group that has arrived; -1 = none. */
  get newest() {
    return this.#newest;
  }

  /** The lowest group that is still needed. */
  get needed() {
    this.#settled = Math.max(this.#settled, this.#head);
    for (let i = this.#search(this.#settled); ; i++) {
      const entry = this.#entries[i];
      this.#settled = this.#firstAwaited(this.#settled, entry);
      if (entry?.sequence !== this.#settled || entry.state === "open") return this.#settled;
      this.#settled++;
    }
  }

  /** The position after the newest frame that has arrived. */
  get position() {
    const last = this.#entries.at(-1);
    if (last?.state === "open") return { group: last.sequence, index: last.count };
    const group = last ? last.sequence + 1 : this.#head;
    return { group, index: group === this.#first ? this.#had : 0 };
  }

  /** Whether nothing is left to take, and nothing more will come. */
  get done() {
    return this.#entries.length === 0 && (this.#sealed || this.#head >= this.#end);
  }

  /** Whether the track has ended, and no group is needed any more. */
  get complete() {
    return this.needed >= this.#end;
  }

  /** When take may return a frame although nothing arrives. */
  get deadline() {
    return (this.#arrivals[0]?.at ?? Infinity) + this.#limits.wait;
  }

  /** Registers a stream that brings a group from its first frame on. Returns null if the group is not needed.
   * @param {number} now @param {number} sequence
   * @param {{ close(): void }} stream is closed when the group is dropped */
  open(now, sequence, stream) {
    if (this.#sealed || sequence < this.#head) return null;
    const entry = this.#entry(sequence);
    if (entry.state === "complete") return null;
    entry.state = "open";
    entry.streams.add(stream);
    this.#settled = Math.min(this.#settled, sequence);
    if (sequence > this.#newest) {
      this.#newest = sequence;
      this.#arrivals.push({ sequence, at: now });
    }
    this.#evict();
    return entry;
  }

  /** Adds a frame, unless another stream has brought it. @param {Entry} entry @param {Frame} frame */
  add(entry, frame) {
    if (entry.state !== "open" || frame.index !== entry.count) return;
    const time = (frame.timestamp * 1000) / frame.timescale;
    if (frame.index === 0) entry.began = time;
    this.#edge = Math.max(this.#edge, time);
    entry.count++;
    entry.frames.push(frame);
    this.#bytes += sizeOf(frame);
    this.#evict();
  }

  /** Removes a stream. @param {Entry} entry @param {{ close(): void }} stream
   * @param {boolean} complete the stream has brought the whole group */
  close(entry, stream, complete) {
    entry.streams.delete(stream);
    if (complete && entry.state === "open") entry.state = "complete";
  }

  /** Records that the relay does not have a group. @param {number} sequence */
  lose(sequence) {
    if (this.#sealed || sequence < this.#head) return;
    const entry = this.#entry(sequence);
    if (entry.state === "open" && entry.streams.size === 0) entry.state = "lost";
  }

  /** Stops waiting for groups below a sequence that have not begun to arrive. @param {number} sequence */
  loseBelow(sequence) {
    this.#lostBelow = Math.max(this.#lostBelow, sequence);
  }

  /** Records that the publisher leaves out the numbers from first to last. @param {number} first @param {number} last */
  unused(first, last) {
    this.#unused.add(first, last);
  }

  /** Whether a number is known to be left out. @param {number} sequence */
  isUnused(sequence) {
    return this.#unused.skip(sequence) !== sequence;
  }

  /** Records the end of the track. @param {number} now @param {number} end one past its last group */
  finish(now, end) {
    this.#end = end;
    this.#arrivals.push({ sequence: end, at: now });
  }

  /** Stops waiting for anything: what has arrived can still be taken. */
  seal() {
    this.#sealed = true;
    for (const entry of this.#entries) abandon(entry);
  }

  /** The lowest groups that are needed and that no stream is bringing; to is not included. null = none.
   * expired: their timestamps are more than maxAge behind the newest (moq-lite, Expiration). */
  hole() {
    const from = this.needed, above = this.#entries[this.#search(from)];
    if (this.#sealed || from >= this.#end) return null;
    if (above?.sequence === from) return above.streams.size > 0 ? null : { from, to: from + 1, expired: false };
    const to = Math.min(above?.sequence ?? this.#end, this.#unused.next(from));
    if (above) return { from, to, expired: this.#edge - above.began >= this.#limits.maxAge };
    return this.#end < Infinity ? { from, to, expired: false } : null;
  }

  /** Returns the next frame, or null if it has to be waited for. @param {number} now */
  take(now) {
    while (!this.done) {
      const entry = this.#entries[0], current = entry?.sequence === this.#head;
      while (this.#arrivals[0]?.sequence <= this.#head) this.#arrivals.shift();
      const outdatedAt = this.#arrivals[0]?.at ?? Infinity;
      if (current && entry.frames.length > 0) {
        // The time for which an earlier group has held this one up does not count: the reader was not slow.
        const late = this.#head < this.#newest && now - Math.max(outdatedAt, this.#idleAt) >= this.#limits.maxAge;
        if (!late) return this.#shift(entry);
        this.#advance();
      } else if (now >= this.deadline || this.#sealed || (current && entry.state !== "open")) {
        this.#advance();
      } else if (!current && this.#head < this.#firstAwaited(this.#head, entry)) {
        this.#skipTo(Math.min(this.#firstAwaited(this.#head, entry), entry?.sequence ?? this.#end));
      } else {
        break;
      }
    }
    return null;
  }

  /** Tells that the reader has waited until now. @param {number} now */
  waited(now) {
    this.#idleAt = now;
  }

  /** The lowest number from one on that is neither given up nor unused, or that of the next entry if that is lower.
   * @param {number} from @param {Entry | undefined} entry */
  #firstAwaited(from, entry) {
    return Math.max(from, Math.min(this.#unused.skip(Math.max(from, this.#lostBelow)), entry?.sequence ?? Infinity));
  }

  /** Moves past the head group, or past the missing groups before the first entry. */
  #advance() {
    const entry = this.#entries[0];
    if (entry?.sequence !== this.#head) return this.#skipTo(entry?.sequence ?? this.#end);
    if (entry.state !== "complete" || entry.frames.length > 0) this.#countHead();
    abandon(entry);
    this.#bytes -= entry.frames.reduce((sum, frame) => sum + sizeOf(frame), GROUP_OVERHEAD);
    this.#entries.shift();
    this.#head++;
  }

  /** @param {number} sequence */
  #skipTo(sequence) {
    this.skipped += this.#unused.groups(this.#head, sequence);
    this.#head = sequence;
  }

  #countHead() {
    if (this.skipped === 0 || this.#damaged !== this.#head) this.skipped++;
    this.#damaged = this.#head;
  }

  /** @param {Entry} entry that has a frame */
  #shift(entry) {
    const frame = /** @type {Frame} */ (entry.frames.shift());
    this.#bytes -= sizeOf(frame);
    return frame;
  }

  /** Drops the oldest frames until the rest fits. The newest frame stays, whatever its size. */
  #evict() {
    const full = () => this.#bytes > this.#limits.maxBytes;
    while (full() && (this.#entries.length > 1 || this.#entries[0].sequence > this.#head)) this.#advance();
    while (full() && this.#entries[0].frames.length > 1) {
      this.#shift(this.#entries[0]);
      this.#countHead();
    }
    while (this.#arrivals[0]?.sequence <= this.#head) this.#arrivals.shift();
  }

  /** Returns the entry of a group, which it adds if necessary. @param {number} sequence */
  #entry(sequence) {
    const at = this.#search(sequence);
    if (this.#entries[at]?.sequence !== sequence) {
      const count = sequence === this.#first ? this.#had : 0;
      this.#entries.splice(at, 0, { sequence, frames: [], count, began: NaN, state: "open", streams: new Set() });
      this.#bytes += GROUP_OVERHEAD;
    }
    return this.#entries[at];
  }

  /** @param {number} sequence */
  #search(sequence) {
    return indexFrom(this.#entries, sequence);
  }
}

/** @param {Frame} frame */
function sizeOf(frame) {
  return frame.payload.length + FRAME_OVERHEAD;
}

/** Takes no more frames of a group. @param {Entry} entry */
function abandon(entry) {
  if (entry.state === "open") entry.state = "lost";
  for (const stream of entry.streams) stream.close();
}

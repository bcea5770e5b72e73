// Puts timed events and messages on their tracks, within the limits of docs/reference/events.md, as package media does
// in Go. No clock: times are given, in milliseconds on the video's clock.

import { byteLength, isName, LINGER, MAX_DURATION } from "../media/records.js";

/** What the tracks of both writers are created with. They are small, and go before audio and video. */
export const TRACK_INFO = { timescale: 1e6, priority: 90 };

/** How long a group takes further frames, and how often the events that still apply are repeated. */
const GROUP_TIME = 500, REPEAT = 2000;

/** Bytes of an event's value, and of a message. */
const MAX_VALUE = 4 << 10, MAX_MESSAGE = 64 << 10;

/** How far ahead of the video an event may be, and how long before its frame it is published: viewers can read it from then on. */
const MAX_LEAD = 3_600_000, LEAD = 1000;

/** How many events are repeated at most, and their bytes. */
const MAX_WINDOW = 512, MAX_WINDOW_SIZE = 256 << 10;

/** How many can be sent in a second, and at once. */
const EVENT_RATE = { rate: 10, burst: 50 }, MESSAGE_RATE = { rate: 100, burst: 500 };

/** @typedef {Pick<import("../broadcast.js").TrackWriter, "group">} Track */
/** @typedef {{ id: string, type: string, value: unknown, time: number, duration: number }} OutgoingEvent */

/** @param {string} message */
const quotaExceeded = (message) => new DOMException(message, "QuotaExceededError");

/** A token bucket. */
class Limiter {
  #limit;
  #tokens;
  #filled = -Infinity;

  /** @param {{ rate: number, burst: number }} limit */
  constructor(limit) {
    this.#limit = limit;
    this.#tokens = limit.burst;
  }

  /** Takes a token, or throws. @param {number} now */
  take(now) {
    const { rate, burst } = this.#limit;
    this.#tokens = Math.min(this.#tokens + (Math.max(now - this.#filled, 0) * rate) / 1000, burst);
    this.#filled = Math.max(now, this.#filled);
    if (this.#tokens < 1) throw quotaExceeded(`At most ${rate} can be sent in a second, and ${burst} at once`);
    this.#tokens--;
  }
}

/** Writes frames into short groups, which an archive can store soon. Timestamps never go back. */
class Groups {
  /** The time of the newest group. */
  began = -Infinity;
  #track;
  #group = /** @type {import("../broadcast.js").GroupWriter | null} */ (null);
  #now = 0;

  /** @param {Track} track */
  constructor(track) {
    this.#track = track;
  }

  get open() {
    return this.#group !== null;
  }

  /** @param {number} now */
  advance(now) {
    this.#now = Math.max(this.#now, now);
    if (this.#now - this.began < GROUP_TIME) return;
    this.#group?.close();
    this.#group = null;
  }

  /** Returns the frame's time. @param {Uint8Array} payload */
  write(payload) {
    if (!this.#group) this.began = this.#now;
    this.#group ??= this.#track.group();
    this.#group.write(Math.round(this.#now * 1000), payload);
    return this.#now;
  }
}

export class MessageWriter {
  #groups;
  #limiter = new Limiter(MESSAGE_RATE);

  /** @param {Track} track */
  constructor(track) {
    this.#groups = new Groups(track);
  }

  /** Returns the time of the message. @param {number} now @param {string | ArrayBuffer | ArrayBufferView} data */
  write(now, data) {
    const payload = copyOf(data);
    if (payload.length > MAX_MESSAGE) throw new RangeError(`A message has at most ${MAX_MESSAGE} bytes`);
    this.#limiter.take(now);
    this.#groups.advance(now);
    return this.#groups.write(payload);
  }

  /** Call it a few times a second. @param {number} now */
  advance(now) {
    this.#groups.advance(now);
  }
}

/** @param {unknown} data */
function copyOf(data) {
  if (typeof data === "string") return new TextEncoder().encode(data);
  if (data instanceof ArrayBuffer) return new Uint8Array(data).slice();
  if (ArrayBuffer.isView(data)) return new Uint8Array(data.buffer, data.byteOffset, data.byteLength).slice();
  throw new TypeError("A message is a string, an ArrayBuffer or a view of one");
}

/** The first object of a group has all records that still apply, and each further one a new one (MSF, 8.3). */
export class EventWriter {
  #groups;
  #once;
  #limiter = new Limiter(EVENT_RATE);
  #window = /** @type {{ id: string, time: number, end: number, record: string, size: number, held: boolean }[]} */ ([]);
  #listed = false; // the newest group has records

  /** @param {Track} track
   * @param {Track} once gets the same groups without repeats, for viewers who must not have what was sent before some time */
  constructor(track, once) {
    this.#groups = new Groups(track);
    this.#once = new Groups(once);
  }

  /** An event whose id repeats one that still applies is left out. @param {number} now @param {OutgoingEvent} event */
  write(now, event) {
    const record = encode(now, event), { id, time, duration } = event;
    const entry = { id, time, end: time + duration, record, size: byteLength(record), held: true };
    this.#release(now);
    this.#expire(now);
    if (this.#window.some((other) => other.id === id)) return;
    if (!fits([...this.#window.filter(({ end }) => end > now), entry])) {
      throw quotaExceeded(`${MAX_WINDOW} events or ${MAX_WINDOW_SIZE >> 10} KiB have not ended yet`);
    }
    this.#limiter.take(now);
    while (!fits([...this.#window, entry])) this.#window.splice(this.#window.findIndex(({ end }) => end <= now), 1);
    this.#window.push(entry);
    this.#release(now);
  }

  /** Publishes the events that are due. @param {number} now */
  #release(now) {
    const due = this.#window.filter(({ held, time }) => held && time <= now + LEAD);
    for (const entry of due) entry.held = false;
    this.#groups.advance(now);
    this.#once.advance(now);
    if (due.length > 0) this.#put(this.#groups.open ? due : this.#window, due);
  }

  /** Publishes what is due, repeats the records that still apply, and says once when there are none. Call it a few times a second.
   * @param {number} now */
  advance(now) {
    this.#release(now);
    if (!this.#listed || now - this.#groups.began < REPEAT) return;
    this.#expire(now);
    this.#put(this.#window, []);
  }

  /** @param {number} now */
  #expire(now) {
    this.#window = this.#window.filter(({ end }) => end + LINGER >= now);
  }

  /** @param {{ record: string, held: boolean }[]} all @param {{ record: string }[]} fresh those that no group has had */
  #put(all, fresh) {
    const entries = all.filter(({ held }) => !held);
    this.#listed = entries.length > 0;
    this.#groups.write(objectOf(entries));
    this.#once.write(objectOf(fresh));
  }
}

/** @param {{ record: string }[]} entries */
function objectOf(entries) {
  return new TextEncoder().encode(`[${entries.map(({ record }) => record).join()}]`);
}

/** @param {{ size: number }[]} entries */
function fits(entries) {
  return entries.length <= MAX_WINDOW && entries.reduce((sum, { size }) => sum + size, 0) <= MAX_WINDOW_SIZE;
}

/** Returns the record of an event, or throws what is wrong with it. @param {number} now @param {OutgoingEvent} event */
function encode(now, { id, type, value, time, duration }) {
  if (!isName(id) || !isName(type)) {
    throw new TypeError("The type and the id of an event are 1 to 64 bytes of text without control characters");
  }
  if (!(time >= 0 && time <= now + MAX_LEAD)) throw new RangeError("An event lies between 0 and an hour from now");
  if (!(duration >= 0 && duration <= MAX_DURATION)) throw new RangeError("An event lasts between 0 and 24 hours");
  const json = JSON.stringify(value);
  if (json === undefined) throw new TypeError("The value of an event is JSON");
  if (byteLength(json) > MAX_VALUE) throw new RangeError(`The value of an event has at most ${MAX_VALUE} bytes`);
  const data = { id, type, duration_ms: Math.round(duration) || undefined, value };
  return JSON.stringify({ m: Math.floor(time + 0.001), data }); // seconds times 1000 can fall just short
}

// What a page publishes. A session passes on what its relay asks for:
//
//   const broadcast = new Broadcast("room/alice");
//   const track = broadcast.track("data", { timescale: 1000 });
//   const session = await connect("https://relay.example/", { publish: broadcast });
//   const group = track.group();
//   group.write(1000, new Uint8Array([1, 2, 3]));
//   group.close();
//
// One broadcast can be served by several sessions: relays see that it is the same, and viewers go on.

import { Reader, Writer } from "./bytes.js";
import { FETCH_NEIGHBOURS, tellNeighbours } from "./neighbours.js";
import { History } from "./messages/history.js";
import { indexFrom } from "./messages/search.js";
import { refuse, Served } from "./publish/served.js";

/** How many bytes a track keeps by default for a relay that comes later, or comes back. */
const MAX_BYTES = 16 << 20;

/** The largest message that relays pass on, in bytes. */
const MAX_MESSAGE = 32 << 20;

/** How long no relay must have asked for a track until all count as served, and how often that is checked, in milliseconds. */
const QUIET = 1000, POLL = 50;

/** How long the end waits until relays have everything, in milliseconds. */
const FAREWELL = 1000;

// Requests of moq-lite (section 4), and the code for what is not there (section 13).
const ANNOUNCE = 1, SUBSCRIBE = 2, FETCH = 3, TRACK = 6, NOT_FOUND = 0x33;

/** Tells those who wait that something has changed. */
export class Bell {
  #ring = () => {};
  /** Resolves at the next change. */
  next = /** @type {Promise<void>} */ (Promise.resolve());

  constructor() {
    this.ring();
  }

  ring() {
    const ring = this.#ring;
    this.next = new Promise((resolve) => { this.#ring = resolve; });
    ring();
  }
}

export class Broadcast {
  /** By which relays know the publisher, whichever way it comes. */
  hop = 1 + Math.floor(Math.random() * (Number.MAX_SAFE_INTEGER - 1));
  #tracks = /** @type {Map<string, TrackWriter>} */ (new Map());
  #over = new AbortController();
  #work = /** @type {Set<Promise<void>>} */ (new Set());
  #confirmations = /** @type {Set<Promise<void>>} */ (new Set()); // of subscriptions that have been served
  #reads = 0; // subscriptions and fetches that are being served
  #readAt = -Infinity; // when the last of them ended
  #asked = /** @type {WeakMap<object, () => void>} */ (new WeakMap()); // by transport

  /** @param {string} name relative to the path of the session's URL */
  constructor(name) {
    this.name = name.split("/").filter((part) => part).join("/");
  }

  /** Adds a track. @param {string} name
   * @param {{ timescale?: number, priority?: number, maxAge?: number, maxBytes?: number }} [info] timescale: units of
   *   timestamps in a second; priority: 0 to 255, higher is more urgent; maxAge: for how long the page and relays keep a
   *   group, in milliseconds; maxBytes: how much the page keeps at most, but always the two newest groups */
  track(name, { timescale = 1000, priority = 128, maxAge = 30_000, maxBytes = MAX_BYTES } = {}) {
    const track = new TrackWriter({ timescale, priority, maxAge }, maxBytes);
    this.#tracks.set(name, track);
    return track;
  }

  /** Ends all tracks and withdraws the broadcast. Resolves when its relays know, or do not listen. */
  async close() {
    for (const track of this.#tracks.values()) track.close();
    const late = new Promise((wake) => { setTimeout(wake, FAREWELL); });
    const served = [...this.#work];
    this.#over.abort();
    await Promise.race([Promise.all(served), late]);
    await Promise.all(this.#confirmations);
  }

  /** Ends all tracks, and resolves with true when a relay has been connected for a second without asking for any.
   * @param {() => boolean} connected @param {number} timeout after which it resolves with false, in milliseconds */
  async drain(connected, timeout) {
    for (const track of this.#tracks.values()) track.close();
    const began = performance.now();
    for (let now = began, busyAt = began; now - began < timeout; now = performance.now()) {
      busyAt = this.#reads > 0 || !connected() ? now : Math.max(busyAt, this.#readAt);
      if (now - busyAt >= QUIET) return true;
      await new Promise((wake) => { setTimeout(wake, POLL); });
    }
    return false;
  }

  /** Resolves at the next request over a transport. A relay sends its first when it has accepted the session.
   * @param {object} transport @returns {Promise<void>} */
  asked(transport) {
    return new Promise((resolve) => { this.#asked.set(transport, resolve); });
  }

  /** For a session: answers what its relay asks. @param {number} type of the stream @param {Reader} reader
   * @param {WritableStream<Uint8Array>} writable @param {Pick<WebTransport, "createUnidirectionalStream">} transport */
  async serve(type, reader, writable, transport) {
    this.#asked.get(transport)?.();
    const work = this.#answer(type, reader, writable, transport).catch(() => refuse(writable));
    const reads = [SUBSCRIBE, FETCH, FETCH_NEIGHBOURS].includes(type);
    this.#work.add(work);
    if (reads) this.#reads++;
    await work;
    this.#work.delete(work);
    reader.more().catch(() => {}).then(() => reader.cancel()); // until its end is read, the stream counts against the relay's limit
    if (!reads) return;
    this.#reads--;
    this.#readAt = performance.now();
  }

  async #answer(type, reader, writable, transport) {
    if (type === ANNOUNCE) return this.#announce(reader, writable);
    if (![SUBSCRIBE, FETCH, FETCH_NEIGHBOURS, TRACK].includes(type)) return refuse(writable);
    const request = await reader.message(), id = type === SUBSCRIBE ? request.varint() : 0;
    const track = request.string() === this.name && this.#tracks.get(request.string());
    if (!track) return refuse(writable, NOT_FOUND);
    if (type === SUBSCRIBE) {
      const served = new Served(track, id, transport);
      await served.run(request, reader, writable);
      return this.#awaitConfirmation(served);
    }
    if (type === TRACK) {
      const { timescale, priority, maxAge } = track.info, writer = writable.getWriter();
      await writer.write(new Writer().message((m) => m.u8(priority).u8(0).varint(maxAge).varint(timescale)).done());
      return writer.close();
    }
    request.u8(); // priority
    const sequence = request.varint(), at = indexFrom(track.groups, sequence), group = track.groups[at];
    const found = group?.sequence === sequence, tells = type === FETCH_NEIGHBOURS;
    if (!found && !(tells && group?.sequence - group?.unused <= sequence)) return refuse(writable, NOT_FOUND);
    const writer = writable.getWriter();
    if (tells) await writer.write(tellNeighbours(track.groups, at));
    if (found) await group.copy(writer);
    return writer.close();
  }

  /** @param {Served} served */
  async #awaitConfirmation(served) {
    const confirmed = served.confirmed();
    this.#confirmations.add(confirmed);
    await confirmed;
    this.#confirmations.delete(confirmed);
  }

  /** Announces the broadcast until it ends, or the relay asks no more. */
  async #announce(reader, writable) {
    const prefix = (await reader.message()).string(), writer = writable.getWriter(), { signal } = this.#over;
    const inside = prefix === "" || this.name === prefix || this.name.startsWith(`${prefix}/`);
    const suffix = this.name.slice(prefix.length).replace(/^\//, ""), live = inside && !signal.aborted;
    await writer.write(new Writer().message((m) => m.varint(this.hop).varint(live ? 1 : 0)).done());
    const say = (/** @type {number} */ status) => writer.write(new Writer().message((m) => m.u8(status).string(suffix).varint(0)).done());
    if (live) await say(1);
    const ended = new Promise((end) => { signal.addEventListener("abort", () => end(true)); });
    if (await Promise.race([ended, reader.more().catch(() => false)]) && live) await say(0);
    await writer.close();
  }
}

/** A track that is published. Groups are written in order. */
export class TrackWriter {
  /** Those that relays can still ask for, the oldest first. @type {GroupWriter[]} */
  groups;
  over = false;
  /** Rings with each group, frame and end. */
  bell = new Bell();
  #next = 0;
  #unused = 0; // how many numbers were declared so
  #history;
  #failure = /** @type {unknown} */ (null);

  /** @param {{ timescale: number, priority: number, maxAge: number }} info @param {number} [maxBytes] of the groups that it keeps */
  constructor(info, maxBytes = MAX_BYTES) {
    this.info = info;
    this.#history = /** @type {History<GroupWriter>} */ (new History(info.maxAge, maxBytes));
    this.groups = this.#history.groups;
  }

  /** Publishes a message, as a group of its own. It throws if the track is closed, or the message cannot be sent.
   * @param {string | ArrayBuffer | ArrayBufferView} payload up to 32 MiB that nobody changes any more; text is sent as
   *   UTF-8
   * @param {number} [timestamp] in whole units of the timescale; by default the time since 1970 */
  write(payload, timestamp = Math.round(((performance.timeOrigin + performance.now()) / 1000) * this.info.timescale)) {
    if (this.over) throw this.#failure ?? new Error("the track is closed");
    const bytes = bytesOf(payload);
    if (bytes.length > MAX_MESSAGE) throw new RangeError(`a message has at most ${MAX_MESSAGE} bytes`);
    if (!Number.isInteger(timestamp) || timestamp < 0) throw new RangeError("a timestamp is a whole number from 0 on");
    const group = this.group();
    group.write(timestamp, bytes);
    group.close();
  }

  /** Ends the group before, and begins another. @param {number} [sequence] higher than those before, and below 2^53
   * @param {{ skip?: boolean }} [options] skip: declares the numbers since the group before unused, so that nobody waits for them */
  group(sequence = this.#next, { skip = false } = {}) {
    if (this.#failure) throw this.#failure;
    if (sequence < this.#next) throw new Error(`group ${sequence} comes after ${this.#next - 1}`);
    const before = this.groups.at(-1), group = new GroupWriter(sequence, this.bell);
    group.unused = skip ? sequence - this.#next : 0;
    this.#unused += group.unused;
    group.rank = sequence - this.#unused;
    if (before) {
      before.close();
      before.after = group;
    }
    this.#next = sequence + 1;
    this.#history.add(performance.now(), group);
    this.bell.ring();
    return group;
  }

  /** The sequence of the next group. */
  get next() {
    return this.#next;
  }

  /** No group follows. @param {unknown} [failure] what later writes throw */
  close(failure) {
    this.#failure ??= failure;
    this.groups.at(-1)?.close();
    this.over = true;
    this.bell.ring();
  }
}

/** @param {unknown} payload */
function bytesOf(payload) {
  if (typeof payload === "string") return new TextEncoder().encode(payload);
  if (payload instanceof ArrayBuffer) return new Uint8Array(payload);
  if (ArrayBuffer.isView(payload)) return new Uint8Array(payload.buffer, payload.byteOffset, payload.byteLength);
  throw new TypeError("a message is a string, an ArrayBuffer or a view of one");
}

/** A run of frames. */
export class GroupWriter {
  frames = /** @type {import("./moq.js").Frame[]} */ ([]);
  over = false;
  /** The group that came next. */
  after = /** @type {GroupWriter | null} */ (null);
  /** How many numbers directly below its own are declared unused. */
  unused = 0;
  /** Its number, less all unused ones below. */
  rank = 0;
  #bell;

  /** @param {number} sequence @param {Bell} bell of its track */
  constructor(sequence, bell) {
    this.sequence = sequence;
    this.#bell = bell;
  }

  /** @param {number} timestamp in units of the track's timescale @param {Uint8Array} payload that nobody changes any more */
  write(timestamp, payload) {
    if (this.over) throw new Error(`group ${this.sequence} is closed`);
    this.frames.push({ timestamp, payload });
    this.#bell.ring();
  }

  /** No frame follows. */
  close() {
    if (this.over) return;
    this.over = true;
    this.#bell.ring();
  }

  /** Writes all frames as they come. @param {WritableStreamDefaultWriter<Uint8Array>} writer
   * @param {AbortSignal} [signal] ends it early */
  async copy(writer, signal) {
    let last = 0;
    for (let i = 0; !signal?.aborted; ) {
      const frame = this.frames[i], { next } = this.#bell;
      if (frame) {
        const delta = frame.timestamp - last;
        await writer.write(new Writer().varint(delta < 0 ? -2 * delta - 1 : 2 * delta).varint(frame.payload.length).done());
        await writer.write(frame.payload);
        last = frame.timestamp;
        i++;
      } else if (this.over) {
        return;
      } else {
        await next;
      }
    }
  }
}

// A small moq-lite-05 client for browsers, over WebTransport or a WebSocket. No
// dependencies.
//
//   const session = await connect("https://relay.example/room");
//   for await (const { name, live } of session.announced("")) …
//   const track = await session.subscribe("cam", "video", { maxAge: 1000 });
//   for await (const group of track) for await (const frame of group) …

import { Cursor, Reader, Writer } from "./bytes.js";
import { FETCH_NEIGHBOURS, TAKES_NEIGHBOURS, readNeighbours } from "./neighbours.js";
import { GroupQueue } from "./messages/groupqueue.js";
import { Connection, dial } from "./qmux/connection.js";
import { offersRenewal, renew } from "./renewal.js";
import { openEither, VERSION } from "./transport.js";

// Stream types (moq-lite, section 4).
const ANNOUNCE = 1, SUBSCRIBE = 2, FETCH = 3, GOAWAY = 5, TRACK = 6; // bidirectional
const GROUP = 0, SETUP = 1; // unidirectional

// SETUP's parameters (section 5), and the roles of those who only publish and only read.
const ROLE = 3, HOP = 5, REQUIRED_PATH = 0x6d6d03, PUBLISHER = 1, SUBSCRIBER = 2;

/** The code with which a relay resets a request for what does not exist (section 13). */
const NOT_FOUND = 0x33;

/** The largest frame taken, in bytes: as large as relays pass on. */
const MAX_FRAME = 32 << 20;

/** Answers to SUBSCRIBE (section 8). */
const START = 0, END = 1, DROP = 2;

/** The SETUP parameter with the extensions of our relays. */
const EXTENSIONS = 0x6d6d00;

/** How long groups may take to arrive after the end of their track, in milliseconds. */
const END_GRACE = 1000;

/** One frame; its timestamp is in units of the track's timescale.
 * @typedef {{ timestamp: number, payload: Uint8Array }} Frame */

/** A run of frames: read it once with `for await`, which throws where the relay gave it up, or where the page
 * has fallen behind by more than the subscription's maxAge. */
export class Group {
  /** Whether the page was too slow for it: what was not read yet is lost. */
  late = false;
  /** Whether it has been read, closed or given up. */
  over = false;
  /** The timestamp of the frame that has arrived in part; null = none. @type {number | null} */
  arriving = null;
  #reader;
  #due = Infinity; // when it is too old
  #finish;

  /** @param {Reader} reader @param {number} sequence @param {() => void} [finish] ends the request that has fetched it */
  constructor(reader, sequence, finish = () => {}) {
    this.#finish = finish;
    this.#reader = reader;
    this.sequence = sequence;
  }

  /** Bytes that were read so far, including those of that frame. */
  get received() {
    return this.#reader.received;
  }

  /** @returns {AsyncGenerator<Frame>} */
  async *[Symbol.asyncIterator]() {
    let timestamp = 0;
    try {
      while (!this.expired(performance.now()) && (await this.#reader.more())) {
        timestamp += await this.#reader.signed();
        const size = await this.#reader.varint();
        if (size > MAX_FRAME) throw new Error(`frame of ${size} bytes`);
        this.arriving = timestamp;
        const payload = await this.#reader.take(size);
        this.arriving = null;
        this.#reader.more().catch(() => {}); // sees the end meanwhile, so that a group that was read whole is not late
        yield { timestamp, payload };
      }
    } catch (err) {
      if (!this.late) throw err;
    } finally {
      this.close();
    }
    if (this.late) throw new Error(`group ${this.sequence} is too old`);
  }

  /** Takes no more of it. */
  close() {
    if (!this.over) this.#finish();
    this.over = true;
    this.#reader.cancel();
  }

  /** For the track: moves more of it into memory. false: there is no more. */
  pull() {
    return this.#reader.pull().catch(() => false); // its loop throws
  }

  /** For the track: another came that is newer. @param {number} due when this one is too old */
  outdate(due) {
    this.#due = Math.min(this.#due, due);
  }

  /** For the track: gives it up if it is too old. @param {number} now */
  expired(now) {
    if (now < this.#due || this.over || this.#reader.exhausted) return this.late;
    this.late = true;
    this.close();
    return true;
  }
}

/** A subscription: read its groups with `for await`, as they come; of those that wait, the lowest comes first. A page that
 * falls behind loses the groups that are older than maxAge. The loop ends when the track is complete, and throws an error
 * with the name BrokenTrackError if the track or its session breaks off, or NotSupportedError at a group number from 2^53 on.
 * To leave the loop is to unsubscribe. */
export class Track {
  /** One past the last group; null until the relay has said so. @type {number | null} */
  groupEnd = null;
  #queue;
  #wake = () => {};
  #over = false;
  #failure = /** @type {Error | null} */ (null);
  #arrived = 0; // groups
  #expected = Infinity; // how many groups end the track
  #timer = /** @type {ReturnType<typeof setTimeout> | undefined} */ (undefined);
  #stop;
  #maxAge;

  /** @param {number} timescale @param {() => void} stop unsubscribes
   * @param {number} [maxAge] for how long a group is worth reading once a newer one has come, in milliseconds */
  constructor(timescale, stop, maxAge = Infinity) {
    /** Units of timestamps in a second. */
    this.timescale = timescale;
    this.#stop = stop;
    this.#maxAge = maxAge;
    this.#queue = new GroupQueue(maxAge);
  }

  /** Groups let go because the page did not take them in time. */
  get dropped() {
    return this.#queue.dropped;
  }

  set dropped(count) {
    this.#queue.dropped = count;
  }

  /** Unsubscribes. */
  close() {
    this.end();
    this.#failure = null;
    this.#queue.clear();
    this.#stop();
  }

  /** For the session: a group has come. @param {Group} group */
  push(group) {
    if (!this.#over && !Number.isSafeInteger(group.sequence)) {
      this.end();
      this.#failure = Object.assign(new Error("the track has group numbers from 2^53 on, which JavaScript cannot tell apart"), { name: "NotSupportedError" });
    }
    if (this.#over) return group.close();
    this.#queue.push(performance.now(), group);
    if (++this.#arrived >= this.#expected) this.end();
    this.#wake();
  }

  /** For the session: the relay has sent all groups, but some may still be on their way. @param {number} count how many */
  expect(count) {
    this.#expected = count;
    if (this.#over || this.#arrived >= count) return this.end();
    this.#timer = setTimeout(() => this.end(), Math.min(this.#maxAge, END_GRACE));
  }

  /** For the session: no other will come. @param {unknown} [cause] why the track is incomplete */
  end(cause) {
    if (cause && !this.#over) this.#failure = Object.assign(new Error("the track has broken off", { cause }), { name: "BrokenTrackError" });
    this.#over = true;
    clearTimeout(this.#timer);
    this.#wake();
  }

  /** @returns {AsyncGenerator<Group>} */
  async *[Symbol.asyncIterator]() {
    try {
      for (;;) {
        const group = this.#queue.take(performance.now());
        if (group) yield group;
        else if (this.#failure) throw this.#failure;
        else if (this.#over) return;
        else await new Promise((wake) => { this.#wake = () => wake(null); });
      }
    } finally {
      this.close();
    }
  }
}

/** A session with a relay, made by connect. */
export class Session {
  #transport;
  #tracks = /** @type {Map<number, Track>} */ (new Map());
  #next = 0; // subscribe id
  #hop = 1 + Math.floor(Math.random() * (Number.MAX_SAFE_INTEGER - 1)); // our identity
  #published;
  #noteSetup = /** @type {(offersRenewal: boolean) => void} */ (() => {});
  #renews = /** @type {Promise<boolean>} */ (new Promise((note) => { this.#noteSetup = note; })); // by the relay's SETUP
  #ours = false; // the relay is a moqmesh, which drops only unused numbers; others also drop stale groups
  #tellsNeighbours = false; // it takes FETCH_NEIGHBOURS

  /** @param {WebTransport | Connection} transport
   * @param {{ publish?: import("./broadcast.js").Broadcast }} [options] publish: what the relay may ask for; such a session
   *   does not watch */
  constructor(transport, { publish } = {}) {
    this.#transport = transport;
    this.#published = publish;
    /** "WebTransport" or "WebSocket". */
    this.kind = transport instanceof Connection ? "WebSocket" : "WebTransport";
    /** Resolves with { closeCode, reason } when a side ended the session, rejects when it broke. */
    this.closed = transport.closed;
    this.closed.catch(() => {});
    /** Resolves when the relay is about to leave: with the URL to go to, "" for the same.
     * @type {Promise<string>} */
    this.goingAway = new Promise((leave) => { this.#acceptRequests(leave); });
    this.#acceptGroups();
  }

  /** Ends the session. */
  close() {
    for (const track of this.#tracks.values()) track.end();
    this.#transport.close({ closeCode: 0, reason: "" });
  }

  /** For join: says who we are. @param {{ strict?: boolean }} [options] see connect */
  async setup({ strict = false } = {}) {
    const required = strict ? this.#published?.name : undefined;
    const writer = (await this.#transport.createUnidirectionalStream()).getWriter();
    await writer.write(new Writer().varint(SETUP).message((m) => {
      m.varint(2 + Number(required !== undefined) + Number(Boolean(this.#published)));
      m.varint(ROLE).message((v) => v.varint(this.#published ? PUBLISHER : SUBSCRIBER));
      m.varint(HOP).message((v) => v.varint(this.#published?.hop ?? this.#hop));
      if (this.#published) m.varint(EXTENSIONS).message((v) => v.varint(TAKES_NEIGHBOURS));
      if (required !== undefined) m.varint(REQUIRED_PATH).string(required);
    }).done());
    // Not awaited: that ends with the relay's acknowledgement, which a refusal travels with, and Chromium can crash if a page
    // opens a stream just as its session is closed.
    writer.close().catch(() => {});
  }

  /** Replaces the session's token without interrupting it, and resolves with the milliseconds until it expires; Infinity =
   * never, or unknown. Otherwise it throws, and the session keeps its token. The error has the name NotSupportedError if the
   * relay cannot renew, and NotAllowedError, with the reason as its code, if the relay refuses the token.
   * @param {string} token @returns {Promise<number>} */
  renew(token) {
    return renew(token, this.#renews, (request) => this.#ask(request));
  }

  /** Follows what is announced below prefix: each name, without the prefix, with whether it
   * is there. One that comes again while it is there has another way or publisher. To leave the
   * loop is to follow no longer.
   * @param {string} prefix
   * @param {{ publishers?: boolean, signal?: AbortSignal }} [options] publishers: also tell who publishes, by a text that is the
   *   same at every relay; "" = unknown. signal: ends the loop
   * @returns {AsyncGenerator<{ name: string, live: boolean, publisher?: string }>} */
  async *announced(prefix, { publishers = false, signal } = {}) {
    const { reader, finish } = await this.#askAnnounced(prefix), cancel = () => reader.cancel();
    signal?.addEventListener("abort", cancel);
    try {
      if (signal?.aborted) return;
      await reader.message(); // ANNOUNCE_OK
      while (await reader.more()) {
        const m = await reader.message();
        yield { live: m.u8() !== 0, name: m.string(), ...(publishers && { publisher: firstHop(m) }) };
      }
    } catch (err) {
      if (!signal?.aborted) throw err;
    } finally {
      signal?.removeEventListener("abort", cancel);
      finish();
      reader.cancel();
    }
  }

  /** Resolves when the relay has answered, which it does without asking anybody else.
   * @param {string} name of a broadcast that this session may read */
  async ping(name) {
    const { reader, finish } = await this.#askAnnounced(name);
    await reader.more().catch(() => {}); // a refusal is an answer, too
    finish();
    reader.cancel();
  }

  /** @param {string} prefix */
  #askAnnounced(prefix) {
    return this.#ask(new Writer().varint(ANNOUNCE).message((m) => m.string(prefix).varint(0)));
  }

  /** Subscribes to a track from its newest group on. Throws where it is not there.
   * @param {string} broadcast @param {string} name
   * @param {{ maxAge?: number, priority?: number, start?: number, onUnused?: (first: number, last: number) => void }} [options]
   *   maxAge: how far behind the newest a group may be, in milliseconds; priority: 0 to 255, higher is more urgent; start: the group
   *   to begin with instead; onUnused: is told of the numbers between groups that the publisher leaves out, both ends included */
  async subscribe(broadcast, name, { maxAge = 1000, priority = 128, start = -1, onUnused } = {}) {
    const id = this.#next++;
    const track = new Track(0, () => {
      this.#tracks.delete(id);
      asked.then(({ finish }) => finish(), () => {});
    }, maxAge);
    this.#tracks.set(id, track); // before a group can come
    const timescale = this.timescale(broadcast, name); // both requests travel together, which saves a round trip on each hop
    const asked = this.#ask(new Writer().varint(SUBSCRIBE).message((m) => {
      m.varint(id).string(broadcast).string(name).u8(priority).u8(0).varint(maxAge).varint(start + 1).varint(0);
    }));
    try {
      const [units, { reader }] = await Promise.all([timescale, asked]);
      track.timescale = units;
      this.#follow(reader, track, onUnused);
      return track;
    } catch (err) {
      track.close();
      asked.then(({ reader }) => reader.cancel(), () => {});
      throw err;
    }
  }

  /** Fetches one group: of a live track a recent one, of a replay any. It resolves when the group begins to arrive, and throws an
   * error with the name NotFoundError if the group does not exist.
   * @param {string} broadcast @param {string} name @param {number} sequence
   * @param {{ priority?: number, signal?: AbortSignal, onUnused?: (first: number, last: number) => void }} [options]
   *   signal: cancels it, also while it is read; its loop then throws. onUnused: is first told of unused numbers around the group
   * @returns {Promise<Group>} */
  async fetch(broadcast, name, sequence, { priority = 128, signal, onUnused } = {}) {
    const tell = this.#tellsNeighbours ? onUnused : undefined, type = tell ? FETCH_NEIGHBOURS : FETCH;
    const { reader, finish } = await this.#ask(new Writer().varint(type).message((m) => m.string(broadcast).string(name).u8(priority).varint(sequence)));
    const cancel = () => {
      group.late = true;
      group.close();
    };
    const group = new Group(reader, sequence, () => {
      signal?.removeEventListener("abort", cancel);
      finish();
    });
    signal?.addEventListener("abort", cancel);
    try {
      if (!signal?.aborted) await reader.more();
      const unused = tell && !signal?.aborted && await readNeighbours(reader, sequence, tell);
      if (signal?.aborted) throw signal.reason;
      if (unused) throw Object.assign(new Error("its number is unused"), { streamErrorCode: NOT_FOUND });
      return group;
    } catch (cause) {
      group.close();
      if (cause?.streamErrorCode !== NOT_FOUND) throw cause;
      throw Object.assign(new Error(`the relay has no group ${sequence} of track "${name}" of "${broadcast}"`, { cause }), { name: "NotFoundError" });
    }
  }

  /** Asks how many units a second has in the timestamps of a track.
   * @param {string} broadcast @param {string} name @returns {Promise<number>} */
  async timescale(broadcast, name) {
    const { reader, finish } = await this.#ask(new Writer().varint(TRACK).message((m) => m.string(broadcast).string(name)));
    try {
      const info = await reader.message();
      info.take(2); // priority, ordered
      info.varint(); // the publisher's max age
      return info.varint();
    } catch (cause) {
      throw new Error(`the relay has no track "${name}" of "${broadcast}": ${cause.message}`, { cause });
    } finally {
      finish();
      reader.cancel();
    }
  }

  /** Opens a request. finish ends our side of it, which before the answer is complete
   * withdraws it. @param {Writer} request */
  async #ask(request) {
    const stream = await this.#transport.createBidirectionalStream();
    const writer = stream.writable.getWriter();
    await writer.write(request.done());
    return { reader: new Reader(stream.readable), finish: () => { writer.close().catch(() => {}); } };
  }

  /** Reads a subscription's answers until the relay or we end it. */
  async #follow(reader, track, onUnused) {
    let first = null, unused = 0;
    try {
      while (await reader.more()) {
        const type = await reader.varint(), message = await reader.message(), group = message.varint();
        if (type === START) first = group;
        if (type === END) track.groupEnd = group;
        if (type !== DROP || !this.#ours) continue;
        const last = message.varint();
        unused += last + 1 - Math.min(Math.max(group, first ?? 0), last + 1);
        onUnused?.(group, last);
      }
      if (track.groupEnd === null) throw new Error("the relay has ended the subscription before the track");
      track.expect(track.groupEnd - (first ?? track.groupEnd) - unused);
    } catch (err) {
      track.end(err);
    }
  }

  /** Takes the relay's groups, and its SETUP. */
  async #acceptGroups() {
    await each(this.#transport.incomingUnidirectionalStreams, (stream) => this.#acceptGroup(new Reader(stream)));
    for (const track of this.#tracks.values()) track.end(new Error("the session has ended"));
  }

  /** @param {Reader} reader */
  async #acceptGroup(reader) {
    const type = await reader.varint();
    if (type === SETUP) this.#noteSetup(await reader.message().then((setup) => this.#takeSetup(setup)).catch(() => false));
    if (type !== GROUP) return reader.cancel();
    const header = await reader.message();
    const track = this.#tracks.get(header.varint());
    const group = new Group(reader, header.varint());
    if (track) track.push(group);
    else group.close();
  }

  /** Returns whether the relay offers renewal. @param {Cursor} setup */
  #takeSetup(setup) {
    const body = setup.take(setup.left), params = new Cursor(body);
    for (let count = params.varint(); count > 0; count--) {
      const id = params.bigint(), value = params.bytes();
      if (id !== BigInt(EXTENSIONS)) continue;
      this.#ours = true;
      this.#tellsNeighbours = (new Cursor(value).bigint() & BigInt(TAKES_NEIGHBOURS)) !== 0n;
    }
    return offersRenewal(new Cursor(body));
  }

  /** Takes what the relay asks. @param {(url: string) => void} leave */
  async #acceptRequests(leave) {
    await each(this.#transport.incomingBidirectionalStreams, async ({ readable, writable }) => {
      const reader = new Reader(readable), type = await reader.varint();
      if (type === GOAWAY) {
        leave((await reader.message()).string());
        return writable.close();
      }
      if (this.#published) return this.#published.serve(type, reader, writable, this.#transport);
      if (type === ANNOUNCE) return this.#announceNothing(reader, writable.getWriter());
      reader.cancel();
      return writable.abort();
    });
  }

  /** Answers a relay that asks before it knows our role: to refuse would end the session. */
  async #announceNothing(reader, writer) {
    await reader.message();
    await writer.write(new Writer().message((m) => m.varint(this.#hop).varint(0)).done());
    await reader.more(); // until it asks no more
    await writer.close();
  }
}

/** The first id of a list of hops, as text since it may not fit into a number; "" = none.
 * @param {import("./bytes.js").Cursor} m */
function firstHop(m) {
  const id = m.varint() === 0 ? 0n : m.bigint();
  return id === 0n ? "" : String(id);
}

/** Hands each value of a stream on, until the stream ends. What one of them throws is its own affair. */
async function each(stream, take) {
  const reader = stream.getReader();
  try {
    for (;;) {
      const { value, done } = await reader.read();
      if (done) return;
      take(value).catch(() => {});
    }
  } catch {
    // The session is over: closed says why.
  }
}

/** Opens a session.
 * @param {string} url of the relay: https for WebTransport, ws or wss for a WebSocket
 * @param {{ hashes?: string[], webSocket?: string, delay?: number, publish?: import("./broadcast.js").Broadcast, strict?: boolean }} [options] hashes: SHA-256 of the
 *   certificates to trust with WebTransport, in hex; none leaves it to the browser. webSocket: URL
 *   to try, too, once WebTransport has failed or delay milliseconds have passed; the first wins. By default
 *   it is the same place by wss, and for certificates that only their hash vouches for also by ws, if the relay is on
 *   this machine or the page itself came by http; "" = none. publish: makes it a session that publishes. strict: a moqmesh
 *   relay closes it with the code 2 if the token does not allow the broadcast's name, which it otherwise ignores
 * @returns {Promise<Session>} */
export async function connect(url, options) {
  return join(await (url.startsWith("ws") ? dial(url, VERSION) : openEither(url, options)), options);
}

/** Opens a session on a transport that is there already, such as the chooser's.
 * @param {WebTransport | Connection} transport that speaks moq-lite-05
 * @param {{ publish?: import("./broadcast.js").Broadcast, strict?: boolean }} [options] see connect @returns {Promise<Session>} */
export async function join(transport, options) {
  const session = new Session(transport, options);
  await session.setup(options);
  return session;
}

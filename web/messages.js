// Messages that arrive once and in order, through reconnects and failovers:
//
//   const alice = await publish("https://relay.example/room", "alice");
//   alice.track("chat").write("hello");
//
//   for await (const { payload, gap } of subscribe("https://relay.example/room", "alice", "chat")) …

import { Broadcast } from "./broadcast.js";
import { MessageReader } from "./messages/reader.js";
import { keepSession } from "./messages/sessions.js";
import { Session } from "./moq.js";

export { MessageReader };

/** How long a publisher that closes waits for a relay and for its messages to be delivered, in milliseconds. */
const CLOSE_TIMEOUT = 30_000;

/** @typedef {import("./messages/reader.js").Message} Message */
/** @typedef {import("./messages/reader.js").ReadOptions} ReadOptions */
/** @typedef {import("./messages/sessions.js").ConnectOptions} ConnectOptions */

/** Reads the messages of a track, beginning with the oldest that is younger than maxAge. It waits for the broadcast.
 * Given URLs, it connects again when the session is lost, to each relay in turn; the loop throws if no relay can be
 * reached at first, or all refuse the token. Given a session, which tracks can share, the loop throws when that ends.
 * @param {string | string[] | Session} relay @param {string} broadcast @param {string} track
 * @param {ReadOptions & ConnectOptions} [options] */
export function subscribe(relay, broadcast, track, options = {}) {
  const reader = new MessageReader(broadcast, track, options);
  const fail = (/** @type {unknown} */ error) => reader.fail(error);
  if (relay instanceof Session) {
    const ended = (/** @type {unknown} */ cause) => {
      fail(Object.assign(new Error("the session has ended", { cause }), { name: "BrokenTrackError" }));
    };
    relay.closed.then(ended, ended);
    reader.attach(relay);
    return reader;
  }
  const events = { opened: (/** @type {Session} */ session) => reader.attach(session), unreachable: fail };
  keepSession(urlsOf(relay), { ...options, name: broadcast }, reader.signal, events).catch(fail);
  return reader;
}

/** Announces a broadcast at all the relays, and connects again to those that are lost. It resolves when the first
 * session is open, and throws if no relay can be reached.
 * @param {string | string[]} relays @param {string} name @param {ConnectOptions} [options] */
export async function publish(relays, name, options = {}) {
  const publisher = new Publisher(urlsOf(relays), name, options);
  await publisher.ready;
  return publisher;
}

/** A broadcast and its sessions, made by publish. */
export class Publisher {
  #broadcast;
  #tracks = /** @type {Map<string, import("./broadcast.js").TrackWriter>} */ (new Map());
  #sessions = /** @type {Set<Session>} */ (new Set()); // that are open
  #over = new AbortController();
  #failure = /** @type {unknown} */ (null);

  /** @param {string[]} urls @param {string} name @param {ConnectOptions} options */
  constructor(urls, name, options) {
    const broadcast = this.#broadcast = new Broadcast(name);
    /** Resolves when the first session is open. @type {Promise<void>} */
    this.ready = new Promise((resolve, reject) => {
      let unreached = 0;
      const fail = (/** @type {unknown} */ error) => {
        this.#fail(error);
        reject(error);
      };
      const opened = (/** @type {Session} */ session) => {
        const forget = () => this.#sessions.delete(session);
        this.#sessions.add(session);
        session.closed.then(forget, forget);
        resolve();
      };
      const unreachable = (/** @type {unknown} */ error) => {
        if (++unreached === urls.length) fail(error);
      };
      const all = { ...options, name: broadcast.name, publish: broadcast, strict: true }, { signal } = this.#over;
      const kept = urls.map((url) => keepSession([url], all, signal, { opened, unreachable }));
      Promise.any(kept).catch(({ errors }) => fail(errors[0]));
    });
  }

  /** Returns a track, and creates it on first use. Create tracks right after publish: earlier readers are refused. Its
   * write throws once all relays have refused the token or the name.
   * @param {string} name @param {Parameters<Broadcast["track"]>[1]} [info] */
  track(name, info) {
    const track = this.#tracks.get(name) ?? this.#broadcast.track(name, info);
    this.#tracks.set(name, track);
    if (this.#over.signal.aborted) track.close(this.#failure);
    return track;
  }

  /** Ends all tracks, waits until the relays have what they have asked for, and disconnects. It throws if that takes
   * more than 30 s, or the token was refused. */
  async close() {
    if (!this.#over.signal.aborted) {
      const connected = () => this.#sessions.size > 0 || this.#failure !== null;
      const delivered = await this.#broadcast.drain(connected, CLOSE_TIMEOUT);
      if (!delivered) this.#failure ??= new Error("not all messages were delivered");
      await this.#broadcast.close();
      this.#over.abort();
    }
    if (this.#failure) throw this.#failure;
  }

  /** @param {unknown} error */
  #fail(error) {
    this.#failure = error;
    this.#over.abort();
    for (const track of this.#tracks.values()) track.close(error);
  }
}

/** @param {string | string[]} relays */
function urlsOf(relays) {
  const urls = [relays].flat();
  if (urls.length === 0) throw new TypeError("no relay");
  return urls;
}

// Reads a track of messages across subscriptions, sessions and publishers.

import { Bell } from "../broadcast.js";
import { clock } from "../chooser/clock.js";
import { Feed } from "./feed.js";
import { Order } from "./order.js";

/** The wait before subscribing again, in milliseconds: at first, and at most. */
const FIRST_RETRY = 100, LONGEST_RETRY = 2000;

/** A subscription that asks an unidentified publisher for a group that we have, and brings nothing for so many
 * milliseconds, has reached another publisher. */
const RESUME_TIMEOUT = 3000;

/** How many earlier publishers are remembered, with their position and the messages that were not taken yet. */
const EARLIER_PUBLISHERS = 4;

/** The code with which a relay refuses a track that its publisher does not have. */
const NOT_FOUND = 0x33;

/** @typedef {import("../moq.js").Session} Session */

/** @typedef {object} Gap What is missing before a message, or after the last.
 * @property {number} groups how many groups are missing or incomplete
 * @property {boolean} newPublisher another publisher has taken over, so the last messages of the one before may be
 *   missing too
 * @property {boolean} [brokenOff] the relay or the publisher is gone, and the track was not resumed within maxAge, so
 *   messages after the last one may be missing. No message has such a gap: it goes to onGap, once for each break */

/** @typedef {import("./order.js").Frame & { gap: Gap | null }} Message */

/** @typedef {object} ReadOptions
 * @property {number} [maxAge] how far behind the newest message one is still wanted, in milliseconds; default 30,000
 * @property {number} [wait] how long messages wait for an earlier one that is missing, in milliseconds; default maxAge
 * @property {number} [start] the first group that is wanted; default 0
 * @property {number} [priority] 0 to 255, higher is more urgent; default 128
 * @property {number} [maxBytes] how much may wait for the page before the oldest is dropped; default 16 MiB
 * @property {(gap: Gap) => void} [onGap] is called by the loop with the gap of a message before that message, and when
 *   the track has broken off. If it throws, the loop does */

/** Read it once with `for await`: each message comes once and in order, and its `gap` says what is missing before it.
 * The loop ends when the track is complete. To leave the loop is to unsubscribe. */
export class MessageReader {
  #target;
  #limits;
  #orders; // one for each publisher whose messages are not all taken; the last is the current one
  #publisher = ""; // as announced; "" = unknown
  #positions = /** @type {Map<string, { group: number, index: number }>} */ (new Map()); // with earlier publishers
  #announced = false; // some session has announced the broadcast
  #found = false; // some subscription has brought a group
  #gap = /** @type {Gap} */ ({ groups: 0, newPublisher: false });
  #onGap;
  #resumeBy = Infinity; // when onGap is told that the track has broken off, by performance.now()
  #failure = /** @type {unknown} */ (null);
  #bell = new Bell();
  #attached = new AbortController(); // ends the work on the current session
  #attempt = new AbortController(); // ends the current subscription
  #pause = new AbortController(); // ends the wait before the next subscription
  #over = new AbortController();

  /** @param {string} broadcast @param {string} track @param {ReadOptions} [options] */
  constructor(broadcast, track, options = {}) {
    const { maxAge = 30_000, wait = maxAge, start = 0, priority = 128, maxBytes = 16 << 20 } = options;
    this.#target = { broadcast, track, maxAge, priority, bell: this.#bell };
    this.#onGap = options.onGap;
    this.#limits = { maxAge, wait, maxBytes };
    this.#orders = [new Order(this.#limits, { group: Math.max(start, 0), index: 0 })];
  }

  /** Aborts when the reader needs no session any more. */
  get signal() {
    return this.#over.signal;
  }

  /** Continues on a session, in place of the one before. @param {Session} session */
  attach(session) {
    this.#detach();
    if (this.signal.aborted) return;
    const attached = this.#attached = new AbortController();
    const ended = () => {
      if (this.#attached === attached) this.#detach();
    };
    session.closed.then(ended, ended);
    this.#follow(session, attached.signal);
  }

  /** Ends the loop at once. */
  close() {
    this.#stop();
    this.#orders = [];
    this.#bell.ring();
  }

  /** Makes the loop throw after the messages that have arrived, unless those complete the track.
   * @param {unknown} error */
  fail(error) {
    if (this.signal.aborted) return;
    if (!this.#order.complete) this.#failure = error;
    this.#stop();
    this.#bell.ring();
  }

  /** @returns {AsyncGenerator<Message>} */
  async *[Symbol.asyncIterator]() {
    try {
      while (this.#orders.length > 0) {
        const [order] = this.#orders, frame = order.take(performance.now());
        this.#gap.groups += order.skipped;
        order.skipped = 0;
        if (frame) {
          const gap = this.#takeGap();
          if (gap) this.#onGap?.(gap);
          yield { ...frame, gap };
        } else if (!order.done && performance.now() >= this.#resumeBy) {
          this.#resumeBy = Infinity;
          this.#onGap?.({ groups: 0, newPublisher: false, brokenOff: true });
        } else if (!order.done) {
          await this.#wait(Math.min(order.deadline, this.#resumeBy));
          order.waited(performance.now());
        } else if (this.#orders.length > 1) {
          this.#orders.shift();
          this.#gap.newPublisher = true;
        } else {
          return this.#conclude();
        }
      }
    } finally {
      this.close();
    }
  }

  get #order() {
    return this.#orders[this.#orders.length - 1];
  }

  #takeGap() {
    const gap = this.#gap;
    if (gap.groups === 0 && !gap.newPublisher) return null;
    this.#gap = { groups: 0, newPublisher: false };
    return gap;
  }

  /** Throws unless the track has ended with all its last messages. */
  #conclude() {
    if (this.#failure) throw this.#failure;
    const gap = this.#takeGap();
    if (!gap) return;
    const error = new Error(`track "${this.#target.track}" has ended without its last messages`);
    throw Object.assign(error, { name: "BrokenTrackError", gap });
  }

  /** Waits for a change. @param {number} deadline by performance.now() */
  async #wait(deadline) {
    const delay = Math.min(Math.max(deadline - performance.now(), 1), 2 ** 31 - 1);
    const timer = deadline < Infinity ? setTimeout(() => this.#bell.ring(), delay) : undefined;
    await this.#bell.next;
    clearTimeout(timer);
  }

  #detach() {
    this.#attached.abort();
    this.#attempt.abort();
    this.#pause.abort();
  }

  #stop() {
    this.#over.abort();
    this.#detach();
    for (const order of this.#orders) order.seal();
  }

  /** Subscribes, and again whenever the track breaks, until the signal aborts.
   * @param {Session} session @param {AbortSignal} signal */
  async #follow(session, signal) {
    let live = false;
    this.#watch(session, signal, (isLive) => { live = isLive; });
    for (let wait = FIRST_RETRY; !signal.aborted;) {
      const attempt = this.#attempt = new AbortController(), pause = this.#pause = new AbortController();
      // A hidden broadcast is never announced. Of any other, the announcement says whose groups will come.
      const heard = (live || !this.#announced) && await this.#subscribe(session, attempt.signal);
      wait = heard ? FIRST_RETRY : Math.min(2 * wait, LONGEST_RETRY);
      await clock.sleep(wait, pause.signal);
      attempt.abort();
    }
  }

  /** Makes one subscription, and resolves with whether it has brought a group. After the end of the track it waits for
   * the signal, since missing groups are still being fetched.
   * @param {Session} session @param {AbortSignal} signal */
  async #subscribe(session, signal) {
    const order = this.#order, feed = new Feed(session, order, this.#target, signal);
    const unproven = this.#publisher === "" && order.newest >= 0;
    const timer = setTimeout(() => {
      if (unproven && !feed.heard && !signal.aborted) this.#changePublisher("");
    }, RESUME_TIMEOUT);
    const aborted = new Promise((resolve) => { signal.addEventListener("abort", resolve); });
    let flowing = false;
    const progress = () => {
      // Once the track has had a group, only a group shows that it is back: the last one comes again.
      if (signal.aborted || (this.#found && !feed.heard)) return;
      flowing = true;
      this.#resumeBy = Infinity;
    };
    try {
      // A relay may take a start beyond the newest group for that of another publisher.
      const start = order.newest < 0 ? order.needed : Math.min(order.needed, order.newest);
      await Promise.race([feed.run(start, progress), aborted]);
      await aborted;
    } catch (err) {
      const { name, message, cause } = /** @type {Error & { cause?: { streamErrorCode?: number } }} */ (err);
      const absent = cause?.streamErrorCode === NOT_FOUND && !this.#found && !feed.heard;
      if (absent) this.fail(Object.assign(new Error(message, { cause }), { name: "NotFoundError" }));
      if (name === "NotSupportedError") this.fail(/** @type {Error} */ (err));
    }
    clearTimeout(timer);
    if (flowing && !order.complete) {
      this.#resumeBy = performance.now() + this.#limits.maxAge;
      this.#bell.ring();
    }
    this.#found ||= feed.heard;
    return feed.heard;
  }

  /** Follows who publishes the broadcast. @param {Session} session @param {AbortSignal} signal
   * @param {(live: boolean) => void} tell */
  async #watch(session, signal, tell) {
    try {
      const announcements = session.announced(this.#target.broadcast, { publishers: true, signal });
      for await (const { name, live, publisher = "" } of announcements) {
        if (name !== "" || signal.aborted) continue;
        this.#announced = true;
        tell(live);
        if (!live) continue;
        const identified = publisher !== "" && this.#publisher !== "";
        if (identified && publisher !== this.#publisher) this.#changePublisher(publisher);
        this.#publisher = publisher || this.#publisher;
        this.#pause.abort();
      }
    } catch {
      // The session is over, or the relay does not announce the name.
    }
    tell(true); // without announcements, only a subscription can tell
  }

  /** Starts over with another publisher, whose groups have numbers of their own. @param {string} publisher */
  #changePublisher(publisher) {
    if (this.#publisher !== "") this.#positions.set(this.#publisher, this.#order.position);
    this.#order.seal();
    this.#orders.push(new Order(this.#limits, this.#positions.get(publisher) ?? { group: 0, index: 0 }));
    this.#positions.delete(publisher);
    const [oldest] = this.#positions.keys();
    if (this.#positions.size > EARLIER_PUBLISHERS) this.#positions.delete(oldest);
    if (this.#orders.length > EARLIER_PUBLISHERS + 1) this.#orders.splice(1, 1);
    this.#attempt.abort();
    this.#pause.abort();
    this.#bell.ring();
  }
}

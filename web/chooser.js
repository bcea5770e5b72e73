// Keeps a player on the nearest relay that serves it.
//
//   const descriptor = await api.admit("st_…");              // the API's answer, see api.js
//   const chooser = new Chooser(descriptor, {
//     api,
//     async play(link) {                                     // once for each session
//       const session = await join(link.transport);          // moq.js, or with @moq/net:
//       // await Moq.Connection.connect(new URL(link.relay.url), { transport: link.transport })
//       … link.frame() for each frame, until link.signal aborts
//     },
//   });
//   chooser.addEventListener("relay", ({ detail }) => …);    // { url, region, id, rttMs, failover, full }
//   chooser.addEventListener("waiting", ({ detail }) => …);  // { full, waitMs, position }: the last in a queue for seats
//   chooser.addEventListener("token", ({ detail }) => …);    // { token }: after each renewal
//   await chooser.run();
//
// It connects to all relays of the list at once, or to as many as the API says, and plays from the first
// that answers; the others are timed, so that the next is known when this one dies, fills up or leaves. A session that is replaced
// while it still works goes on until the next one has brought a frame. A new token needs no new session if the player sets link.renew.
// A renewal never moves a viewer: the list that comes with it is for when the relay in use fails.

import { clock } from "./chooser/clock.js";
import { claims, isFinal, renewIn, retryIn } from "./chooser/credential.js";
import * as network from "./chooser/dial.js";
import { Link } from "./chooser/link.js";
import { BEAT, Probe } from "./chooser/probe.js";
import { Pulse, TICK } from "./chooser/pulse.js";
import { Relays } from "./chooser/relays.js";
import { Stalls } from "./chooser/stalls.js";
import { preferred } from "./chooser/steering.js";

/** How long to wait for a relay's close code after the player has failed, in milliseconds. Chromium fails the streams of a
 * closed session before it reports the code, which is lost if the page closes the session in between. */
const CLOSE_GRACE = 200;

/** How long relays are timed, in milliseconds. */
const PROBE = 1500;

/** How long a relay may take to connect: one whose round trip is known, and any other. */
const SHORT = 1500, LONG = 5000;

/** In an outage TCP and QUIC retransmit more and more rarely, for handshakes too. So for REDIAL milliseconds after the only
 * relay has stopped answering, attempts are begun anew when they take half as long again as the quickest did, or BRISK. */
const REDIAL = 2500, BRISK = 250;

/** A session of so many milliseconds works, even if nothing is on. */
const SETTLED = 3000;

/** The wait before the API is asked again: when it did not answer, or no relay of its list serves; and the shortest
 * between two tokens. */
const RETRY = 5000, SOONEST = 1000;

/** The share by which waits for full relays may be longer: whoever was refused together does not come back together. */
const SPREAD = 0.2;

/** Answers of the API that mean that the viewer has no seat any more: the token is not valid, the seat has ended. */
const INVALID = 401, ENDED = 410, GONE = [INVALID, 403, 404, ENDED];

/** Answers of an API that takes no reports of stalls: it does not know their field. */
const UNKNOWN_FIELD = [400, 422];

/** The API gives away the seats of those who have been gone for so long, in milliseconds. Who waits for a relay shows by
 * its renewals that it is there. */
const ABSENCE = 30_000;

/** What the API says to a viewer whom it seats.
 * @typedef {object} Descriptor
 * @property {import("./chooser/relays.js").Relay[]} relays at least one
 * @property {number} [ahead] how many of them, from the first, to connect to at once; none = all
 * @property {import("./chooser/steering.js").Steering} [steering] the order of the relays matters
 * @property {string} [token] for the relays
 * @property {number} [expires_at] when the token does, in seconds since 1970
 * @property {number} [ends_at] the end that no renewal passes, likewise; none = there is none
 * @property {string} [stream] id of the stream at whose API the seat is
 * @property {string} [relay_cert_sha256] hashes of certificates to trust, in hex, separated by commas */

/** @typedef {object} Options
 * @property {(link: Link) => unknown} play plays over a link until its signal aborts; a promise that rejects gives
 *   the link up. A second call can come while the first still plays: show the frames that are newer
 * @property {{ refresh(token: string): Promise<Descriptor>, report(token: string, timings: object[]): Promise<void>,
 *   reportStalls?(token: string, period: object): Promise<void>,
 *   admit?(stream: string, options: object): Promise<Descriptor> }} [api] where tokens are renewed and timings sent; none = neither
 * @property {() => Promise<Descriptor>} [seat] gets another seat for a page that has lost its own while it slept or was
 *   cut off. By default the API admits it to the same stream, if that is public
 * @property {(url: string) => string} [webSocket] a relay's URL for WebSockets; "" = none. By default the same with
 *   wss; where relay_cert_sha256 says that browsers do not trust that, also ws, on this machine or from a page that came
 *   by http itself */

export class Chooser extends EventTarget {
  #descriptor = /** @type {Descriptor} */ ({ relays: [] });
  #relays = new Relays([]);
  #pulse = new Pulse();
  #stalls = /** @type {Stalls | null} */ (new Stalls()); // null = the API takes no reports of them
  #liveness = new Probe(0); // of the newest link
  #unanswered = -Infinity; // when the only relay was last found silent
  #quickest = Infinity; // of all connections
  #renewAt = Infinity;
  #listedAt = -Infinity; // when the API said which relays there are
  #links = /** @type {Link[]} */ ([]); // that are open, the newest last
  #first = /** @type {{ relay: object, transport: WebTransport, began: number } | null} */ (null); // to answer, not yet used
  #timed = Promise.resolve(); // when the timing of relays is over
  #move = { failover: false, full: false }; // why the next link is opened
  #seen = -Infinity; // when the viewer was last known to be there
  #away = false; // it has been gone for so long since the last token that its seat may be
  #refusal = /** @type {Error | null} */ (null); // by which the API took the seat; another is to be had
  #renewing = /** @type {Promise<void> | null} */ (null);
  #shown = /** @type {Link | null} */ (null); // that the last relay event was about
  #unlistedHashes = /** @type {string[]} */ ([]); // of certificates, from the last list that had the relay in use
  #presenting = /** @type {WeakSet<Link>} */ (new WeakSet()); // whose relay has not answered a new token yet
  #declined = /** @type {WeakMap<Link, string>} */ (new WeakMap()); // the token that the relay has not taken in that session
  #quit = new AbortController();
  #options;

  /** @param {Descriptor} descriptor @param {Options} options */
  constructor(descriptor, options) {
    super();
    this.#options = { clock, network, ...options };
    this.#take(descriptor);
  }

  /** The relay in use and its region, and the round trip to each relay by URL, in milliseconds. */
  get stats() {
    return { relay: this.#shown?.relay.url, region: this.#shown?.relay.region, rtt: this.#relays.rtt };
  }

  /** The relays as the API listed them last. */
  get relays() {
    return this.#descriptor.relays;
  }

  /** Whether the token lasts until the end that no renewal passes. */
  get final() {
    return isFinal(this.#descriptor);
  }

  /** Goes on with a token that the page has got itself. @param {string} token */
  setToken(token) {
    const { expires_at: _expires, ends_at: _ends, ...rest } = this.#descriptor;
    this.#descriptor = { ...rest, token };
    this.#refusal = null;
    this.#scheduleRenewal();
  }

  /** Connects and stays connected until close. Throws when the API says that the seat is gone, unless that came of the
   * page's own absence: then it takes another. */
  async run() {
    const { relays, ahead = relays.length } = this.#descriptor;
    if (relays.length > 1) await this.#probe(relays.slice(0, ahead), true);
    if (ahead < relays.length && !this.#first) await this.#probe(relays.slice(ahead), true);
    for (let link = await this.#connect(); link; link = await this.#connect()) {
      this.#start(link);
      await this.#follow(link);
    }
    if (this.#quit.signal.reason instanceof Failure) throw this.#quit.signal.reason.cause;
  }

  /** Ends all sessions. */
  close() {
    this.#stop();
  }

  #stop(reason) {
    this.#quit.abort(reason);
    for (const link of this.#links.splice(0)) link.close();
    this.#first?.transport.close();
  }

  #now() {
    return this.#options.clock.now();
  }

  #tell(type, detail) {
    this.dispatchEvent(new CustomEvent(type, { detail }));
  }

  get #how() {
    const { token, relay_cert_sha256 = "" } = this.#descriptor;
    const hashes = new Set([...relay_cert_sha256.split(",").filter(Boolean), ...this.#unlistedHashes]);
    return { token, hashes: [...hashes], webSocket: this.#options.webSocket };
  }

  /** @param {Descriptor} descriptor */
  #take(descriptor) {
    const current = this.#shown?.relay, lists = (/** @type {Descriptor} */ d) => d.relays.some(({ url }) => url === current?.url);
    if (lists(descriptor) || !descriptor.relay_cert_sha256) this.#unlistedHashes = [];
    else if (lists(this.#descriptor)) this.#unlistedHashes = this.#descriptor.relay_cert_sha256?.split(",") ?? [];
    this.#descriptor = descriptor;
    this.#relays.replace(descriptor.relays, descriptor.steering, current);
    this.#listedAt = this.#seen = this.#now();
    this.#away = false;
    this.#refusal = null;
    this.#scheduleRenewal();
  }

  #scheduleRenewal() {
    const { api, clock } = this.#options;
    this.#renewAt = !api || this.final ? Infinity : this.#now() + Math.max(renewIn(this.#descriptor, clock.wall()), SOONEST);
  }

  /** Times relays. Returns when the preferred one has answered, whose transport is kept if it is to be used, or when none has.
   * @param {import("./chooser/relays.js").Relay[]} relays @param {boolean} use */
  async #probe(relays, use) {
    const late = new AbortController(), began = this.#now();
    const answers = relays.map(async (relay) => {
      const transport = await this.#options.network.probe(relay.url, { ...this.#how, signal: late.signal });
      if (!late.signal.aborted) this.#relays.measured(relay, this.#now() - began);
      return { relay, transport, began };
    });
    const limit = this.#options.clock.sleep(PROBE, this.#quit.signal);
    this.#timed = Promise.race([Promise.allSettled(answers), limit]).then(() => late.abort());
    const answered = use && await Promise.race([Promise.any(answers).catch(() => {}), limit]);
    const chosen = answered && await preferred(relays, answers, this.#descriptor.steering, this.#options.clock);
    const kept = this.#quit.signal.aborted ? null : chosen;
    if (kept) this.#first = kept;
    for (const answer of answers) answer.then((a) => a === kept || a.transport.close(), () => {});
  }

  /** Connects to the best relay, however long that takes. null: closed. @returns {Promise<Link | null>} */
  async #connect() {
    const { clock } = this.#options, quit = this.#quit.signal;
    while (!quit.aborted) {
      if (this.#now() >= this.#renewAt) await this.#renew();
      if (this.#refusal) { // no relay takes the token
        await (this.#renewing ?? clock.sleep(this.#renewAt - this.#now(), quit));
        continue;
      }
      const same = this.#shown && !this.#move.failover ? { relay: this.#shown.relay } : undefined;
      const choice = this.#first ?? same ?? this.#relays.next(this.#now(), clock.random());
      if ("relay" in choice) {
        const link = await this.#open(choice.relay);
        if (link) return link;
        this.#move.failover = true;
      } else {
        if (this.#links.length === 0) this.#tell("waiting", choice);
        this.#relist();
        await clock.sleep(choice.waitMs * (choice.full ? 1 + SPREAD * clock.random() : 1), quit);
      }
    }
    return null;
  }

  /** null: it cannot be reached. @param {import("./chooser/relays.js").Relay} relay */
  async #open(relay) {
    const { network } = this.#options, how = this.#how;
    const first = this.#first; // if there is one, the relay is its
    this.#first = null;
    const began = first?.began ?? this.#now();
    const redials = began - this.#unanswered < REDIAL, usual = relay.url in this.#relays.rtt ? SHORT : LONG;
    const patience = redials ? Math.min(Math.max(BRISK, 1.5 * this.#quickest), usual) : usual;
    try {
      const transport = first?.transport ?? await network.open(relay.url, { ...how, patience });
      if (!first) this.#relays.measured(relay, this.#now() - began);
      this.#quickest = Math.min(this.#quickest, this.#now() - began);
      network.authorize(transport, relay.url, how.token);
      return new Link(relay, transport, { began, token: how.token, heard: (link, live) => this.#heard(link, live) });
    } catch {
      if (redials && this.#now() - began > patience / 2) return null; // not refused
      this.#relays.failed(this.#now(), relay);
      this.#relist();
      return null;
    }
  }

  /** There may be other relays by now: the API knows. */
  #relist() {
    if (this.#options.api) this.#renewAt = Math.min(this.#renewAt, Math.max(this.#now(), this.#listedAt + RETRY));
  }

  /** Gives a link to the player. @param {Link} link */
  #start(link) {
    if (this.#quit.signal.aborted) return link.close();
    this.#links.push(link);
    this.#pulse.restart(this.#now());
    this.#stalls?.waited(this.#now());
    this.#liveness = new Probe(this.#relays.rtt[link.relay.url] ?? 0);
    Promise.resolve(link).then(this.#options.play).catch(async (err) => {
      await this.#options.clock.sleep(CLOSE_GRACE, link.signal);
      if (link.signal.aborted) return; // it was over
      console.warn("the player gave its session up:", err);
      link.close();
    });
  }

  /** Watches over the newest link until it needs a successor. @param {Link} link */
  async #follow(link) {
    while (!this.#quit.signal.aborted) {
      await this.#options.clock.sleep(link.ping ? BEAT : TICK, link.ended);
      const end = link.ended.aborted ? link.ended.reason : this.#look(link);
      if (end) return this.#judge(link, end);
    }
  }

  /** What only the passing of time shows. @param {Link} link @returns {import("./chooser/link.js").End | null} */
  #look(link) {
    const now = this.#now();
    this.#away ||= this.#absent(now);
    this.#seen = now;
    if (now >= this.#renewAt) this.#renew();
    if (now - link.began >= SETTLED) this.#served(link);
    this.#stalls?.tick(now);
    this.#reportStalls(link);
    if (this.#pulse.stopped(now)) return { why: "stalled" };
    const silent = link.ping && this.#silent(link);
    if (link.ping && !link.continuous && !silent) {
      this.#pulse.alive(now);
      this.#stalls?.alive(now);
    }
    if (silent) {
      if (this.#descriptor.relays.some(({ url }) => url !== link.relay.url)) return { why: "silent" };
      this.#unanswered = now;
    }
    return link.token === this.#descriptor.token || this.#present(link) ? null : { why: "renewed" };
  }

  /** Presents the new token in a link's session. Returns false if it takes a new session, because the relay does not accept
   * the token there. @param {Link} link */
  #present(link) {
    const { token } = this.#descriptor;
    if (this.#presenting.has(link)) return true;
    if (!token || !link.renew || this.#declined.get(link) === token) return false;
    this.#presenting.add(link);
    link.renew(token).then(() => { link.token = token; }, () => this.#declined.set(link, token)).then(() => this.#presenting.delete(link));
    return true;
  }

  /** Asks the relay when frames are overdue. Returns whether it has failed to answer. @param {Link} link */
  #silent(link) {
    const liveness = this.#liveness, step = liveness.beat();
    if (step === "ask") link.ping().then(() => liveness.answered(), () => {}); // a session that breaks says so itself
    return step === "silent";
  }

  /** Draws the consequences. A link that still works is closed when the next one serves.
   * @param {Link} link @param {import("./chooser/link.js").End} end */
  #judge(link, { why, retry }) {
    const now = this.#now();
    this.#move = { failover: why !== "renewed", full: why === "full" };
    if (why === "stalled") link.close();
    this.#links = this.#links.filter((l) => !l.signal.aborted);
    if (why === "renewed") return;
    if (why === "full") return this.#relays.full(now, link.relay, retry);
    if (why === "refused" && this.#options.api) this.#renewAt = now; // the API knows whether there still is a seat
    if (link.served) this.#relays.lost(now, link.relay);
    else this.#relays.failed(now, link.relay);
  }

  /** @param {Link} link @param {boolean} live */
  #heard(link, live) {
    if (link === this.#links.at(-1)) this.#liveness[live ? "frame" : "idle"]();
    this.#stalls?.[live ? "frame" : "idle"](this.#now());
    if (!live) return this.#pulse.idle();
    const now = this.#now();
    this.#pulse.frame(now);
    if (link.served) return;
    this.#served(link);
    this.#report(link, now - link.began);
  }

  /** A link works: those before it are not needed any more. @param {Link} link */
  #served(link) {
    if (link.served) return;
    link.served = true;
    this.#relays.served(link.relay);
    for (const old of this.#links.splice(0, this.#links.indexOf(link))) old.close();
    const { url, region, id } = link.relay, before = this.#shown?.relay.url;
    this.#shown = link;
    if (!this.#move.failover && before === url) return;
    this.#tell("relay", { url, region, id, rttMs: this.#relays.rtt[url], ...this.#move });
  }

  /** Sends the API what was measured. @param {Link} link @param {number} firstFrame milliseconds from the start of the link */
  async #report({ relay, token }, firstFrame) {
    await this.#timed;
    const { rtt } = this.#relays;
    const timings = this.#descriptor.relays.filter(({ id, url }) => id && url in rtt).map(({ id, url }) => (
      { id, rtt_ms: rtt[url], ...(url === relay.url && { first_frame_ms: firstFrame }) }
    ));
    if (timings.length > 0) await this.#options.api?.report(token, timings).catch(() => {}); // a courtesy
  }

  /** Sends the API the stalls of the last period, if it is over. They go in a request of their own, because an API
   * that does not know them refuses all of it. @param {Link} link */
  async #reportStalls({ relay: { id }, token, began }) {
    const period = id && this.#now() - began >= SETTLED && this.#stalls?.take(); // by then the API has heard of the session
    try {
      if (period) await this.#options.api?.reportStalls?.(token, { id, ...period });
    } catch (err) {
      if (UNKNOWN_FIELD.includes(err.status)) this.#stalls = null;
    }
  }

  /** Whether the viewer has just been gone for so long that its seat may be: the machine slept, or no relay could be
   * reached. @param {number} now */
  #absent(now) {
    return now - this.#seen > ABSENCE;
  }

  /** Gets another token, with a newer list of relays, or another seat. */
  #renew() {
    this.#renewAt = Infinity;
    return this.#renewing ??= this.#ask().finally(() => { this.#renewing = null; });
  }

  async #ask() {
    const { token } = this.#descriptor;
    try {
      const descriptor = await (this.#refusal ? this.#seat() : this.#options.api.refresh(token));
      if (token !== this.#descriptor.token) return this.#scheduleRenewal(); // the page has set another in the meantime
      this.#take(descriptor);
      this.#tell("token", { token: this.#descriptor.token });
      const { relays, ahead } = this.#descriptor, unknown = this.#relays.unmeasured(relays.slice(0, ahead));
      if (unknown.length > 0 && this.#links.every((link) => link.ended.aborted)) this.#probe(unknown, false);
    } catch (err) {
      if (token !== this.#descriptor.token) return this.#scheduleRenewal();
      if (!GONE.includes(err.status)) return this.#askAgain();
      const lost = err.status === INVALID || (err.status === ENDED && (this.#away || this.#absent(this.#now())));
      if (this.#refusal || !lost) return this.#stop(new Failure("the seat is gone", { cause: this.#refusal ?? err }));
      this.#refusal = err;
      return this.#ask();
    }
  }

  #askAgain() {
    const { token = "", expires_at } = this.#descriptor;
    const left = Number(claims(token)?.exp ?? expires_at) * 1000 - this.#options.clock.wall();
    this.#renewAt = this.#now() + (this.#refusal ? RETRY : retryIn(left));
    if (this.#refusal && this.#links.length === 0) this.#tell("waiting", { full: false, waitMs: RETRY });
  }

  /** Takes another seat, however long the queue is. */
  async #seat() {
    const { seat, api } = this.#options, { stream } = this.#descriptor;
    if (seat) return seat();
    if (!api.admit || !stream) throw this.#refusal;
    const waiting = ({ position, retry_ms }) => this.#tell("waiting", { full: true, waitMs: retry_ms, position });
    return api.admit(stream, { waiting, signal: this.#quit.signal });
  }
}

/** Why a chooser ended by itself. */
class Failure extends Error {}

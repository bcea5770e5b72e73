// One session of a player with a relay, as the chooser hands it out.

/** Close codes of relays: at its limit (64 + 503), and credentials that it does not take. */
const FULL = 567, UNAUTHORIZED = 2;

/** Why a link is over, or should be replaced; retry: how long a full relay wants to be left alone, in milliseconds.
 * @typedef {{ why: "full" | "refused" | "lost" | "stalled" | "silent" | "leaving" | "renewed", retry?: number }} End */

/** A transport to a relay, to play over until signal aborts. */
export class Link {
  #quit = new AbortController();
  #ended = new AbortController();
  #heard;
  /** Set it to a function that makes the relay answer, such as Session.ping: a dead relay is then left within a second.
   * @type {(() => Promise<unknown>) | undefined} */
  ping;
  /** Set it for a track whose frames never pause, such as audio. A relay that has none for 1.5 s is then left even if it
   * answers pings. */
  continuous = false;
  /** Set it to Session.renew: a new token is then presented in this session, and no other is opened.
   * @type {((token: string) => Promise<unknown>) | undefined} */
  renew;

  /** @param {import("./relays.js").Relay} relay @param {WebTransport} transport
   * @param {{ began: number, token?: string, heard: (link: Link, live: boolean) => void }} of the chooser */
  constructor(relay, transport, { began, token, heard }) {
    this.relay = relay;
    /** Speaks moq-lite-05. The SETUP written on it gets the viewer's token; leave closing it to the chooser. */
    this.transport = transport;
    /** Aborts when the link is over. */
    this.signal = this.#quit.signal;
    this.began = began;
    this.token = token;
    /** Whether it has shown to work. */
    this.served = false;
    this.#heard = heard;
    transport.closed.then(endOf, () => ({ why: "lost" })).then((end) => {
      this.#quit.abort();
      this.#ended.abort(end);
    });
  }

  /** For the chooser: aborts when another link is needed; why is its reason. */
  get ended() {
    return this.#ended.signal;
  }

  /** A frame of a live track has come: say so for each. */
  frame() {
    if (!this.signal.aborted) this.#heard(this, true);
  }

  /** No frame is due any more: the track has ended, or the viewer paused it. */
  idle() {
    if (!this.signal.aborted) this.#heard(this, false);
  }

  /** The relay is about to leave (GOAWAY): moves on while it still serves. */
  leave() {
    this.#ended.abort({ why: "leaving" });
  }

  /** For the chooser. */
  close() {
    this.#quit.abort();
    this.#ended.abort({ why: "lost" });
    this.transport.close({ closeCode: 0, reason: "" });
  }
}

/** @param {{ closeCode?: number, reason?: string }} info @returns {End} */
export function endOf({ closeCode, reason = "" }) {
  if (closeCode === UNAUTHORIZED) return { why: "refused" };
  if (closeCode !== FULL) return { why: "lost" };
  const retry = Number(/retry-ms=(\d+)/.exec(reason)?.[1] ?? 2000);
  return { why: "full", retry: Math.min(Math.max(retry, 100), 60_000) };
}

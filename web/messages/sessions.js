// Keeps sessions with relays open, without a control API.

import { clock } from "../chooser/clock.js";
import { claims, withToken } from "../chooser/credential.js";
import { endOf } from "../chooser/link.js";
import { connect } from "../moq.js";

/** The wait between attempts, in milliseconds: at first, and at most. */
const FIRST_RETRY = 250, LONGEST_RETRY = 2000;

/** How often a relay is pinged, and how long it may take to answer, in milliseconds. */
const PING_INTERVAL = 2000, PING_TIMEOUT = 5000;

/** How long a relay may take to connect, in milliseconds. */
const CONNECT_TIMEOUT = 10_000;

/** A session of so many milliseconds resets the wait between attempts. */
const STABLE = 5000;

/** In how many rounds in a row all relays may refuse new tokens. */
const REFUSED_ROUNDS = 5;

/** @typedef {import("../moq.js").Session} Session */

/** How a session has ended. expired: it has lasted as long as its token allowed.
 * @typedef {import("../chooser/link.js").End & { expired?: boolean }} End */

/** @typedef {object} ConnectOptions
 * @property {string[]} [hashes] SHA-256 of the certificates to trust with WebTransport, in hex
 * @property {() => string | Promise<string>} [token] supplies the token for each new session, in place of the URL's */

/** @typedef {ConnectOptions & { name: string, publish?: import("../broadcast.js").Broadcast, strict?: boolean }}
 *   Options those of connect, and the name of a broadcast that the sessions may use */

/** Keeps a session with one of the relays open, trying them in turn, until the signal aborts. It throws if all relays
 * in a row refuse the token, or one new token after another, with the name NotAllowedError.
 * @param {string[]} urls @param {Options} options @param {AbortSignal} signal
 * @param {{ opened: (session: Session) => void, unreachable: (error: unknown) => void }} events unreachable is called
 *   if no relay can be reached in the first round */
export async function keepSession(urls, options, signal, { opened, unreachable }) {
  let wait = FIRST_RETRY, reached = false;
  let refusals = 0, repeated = 0; // in a row: of any token, and of one that has no successor
  let last = { token: "", until: Infinity }; // of the last session; until: when it is of no use, by Date.now()
  for (let attempt = 0; !signal.aborted; attempt++) {
    const began = performance.now(), url = urls[attempt % urls.length];
    const nextToken = async () => await options.token?.() || (new URL(url).searchParams.get("jwt") ?? "");
    let retry = 0, token = null;
    try {
      token = await nextToken();
      const session = await connectInTime(withToken(url, token), options), until = expiryOf(token);
      reached = true;
      if (!signal.aborted) opened(session);
      const end = await stay(session, options.name, signal);
      retry = end.retry ?? 0;
      const refused = end.why === "refused";
      last = { token, until: refused ? 0 : until };
      refusals = refused && !end.expired && performance.now() - began < STABLE ? refusals + 1 : 0;
      repeated = refused && await nextToken() === token ? repeated + 1 : 0;
    } catch (err) {
      // A page does not learn why a WebSocket was refused, so a token that is known to be of no use counts as refused.
      if (token === last.token && Date.now() >= last.until) repeated++;
      if (!reached && attempt === urls.length - 1) unreachable(err);
    }
    if (repeated >= urls.length || refusals >= REFUSED_ROUNDS * urls.length) {
      throw Object.assign(new Error("the token does not allow this"), { name: "NotAllowedError" });
    }
    if (performance.now() - began >= STABLE) wait = FIRST_RETRY;
    if ((attempt + 1) % urls.length !== 0) continue;
    await clock.sleep(Math.max(wait, retry) * (1 + clock.random() / 5), signal);
    wait = Math.min(2 * wait, LONGEST_RETRY);
  }
}

/** When a token that a relay has just taken expires, by Date.now(); Infinity = never, unknown, or our clock is wrong.
 * @param {string} token */
function expiryOf(token) {
  const expiry = (claims(token)?.exp ?? Infinity) * 1000;
  return expiry > Date.now() ? expiry : Infinity;
}

/** Like connect, which has no timeout for a WebSocket's URL. @param {string} url @param {Options} options
 * @returns {Promise<Session>} */
function connectInTime(url, options) {
  return new Promise((resolve, reject) => {
    let late = false;
    const timer = setTimeout(() => {
      late = true;
      reject(new Error("timed out"));
    }, CONNECT_TIMEOUT);
    const connected = (/** @type {Session} */ session) => (late ? session.close() : resolve(session));
    connect(url, options).then(connected, reject).then(() => clearTimeout(timer));
  });
}

/** Closes a session when its relay leaves or stops answering, or the signal aborts. Resolves with why it has ended.
 * @param {Session} session @param {string} name @param {AbortSignal} signal
 * @returns {Promise<End>} */
async function stay(session, name, signal) {
  const over = new AbortController(), leave = () => over.abort();
  let end = /** @type {End} */ ({ why: "lost" });
  session.closed.then((info) => {
    end = { ...endOf(info), expired: info.reason === "expired" };
  }, () => {}).then(leave);
  session.goingAway.then(leave);
  signal.addEventListener("abort", leave);
  while (!signal.aborted && !over.signal.aborted) {
    const timer = setTimeout(leave, PING_TIMEOUT);
    session.ping(name).then(() => clearTimeout(timer), () => {});
    over.signal.onabort = () => clearTimeout(timer);
    await clock.sleep(PING_INTERVAL, over.signal);
  }
  signal.removeEventListener("abort", leave);
  session.close();
  return end;
}

// Keeps sessions with relays open, without a control API.

import { clock } from "../chooser/clock.js";
import { withToken } from "../chooser/credential.js";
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

/** @typedef {import("../moq.js").Session} Session */

/** @typedef {object} ConnectOptions
 * @property {string[]} [hashes] SHA-256 of the certificates to trust with WebTransport, in hex
 * @property {() => string | Promise<string>} [token] supplies the token for each new session, in place of the URL's */

/** @typedef {ConnectOptions & { name: string, publish?: import("../broadcast.js").Broadcast, strict?: boolean }}
 *   Options those of connect, and the name of a broadcast that the sessions may use */

/** Keeps a session with one of the relays open, trying them in turn, until the signal aborts. It throws if all relays
 * in a row refuse the token, with the name NotAllowedError.
 * @param {string[]} urls @param {Options} options @param {AbortSignal} signal
 * @param {{ opened: (session: Session) => void, unreachable: (error: unknown) => void }} events unreachable is called
 *   if no relay can be reached in the first round */
export async function keepSession(urls, options, signal, { opened, unreachable }) {
  let wait = FIRST_RETRY, refusals = 0, reached = false;
  for (let attempt = 0; !signal.aborted; attempt++) {
    const began = performance.now(), url = urls[attempt % urls.length], last = (attempt + 1) % urls.length === 0;
    let retry = 0;
    try {
      const token = await options.token?.();
      const session = await connectInTime(withToken(url, token), options);
      reached = true;
      if (!signal.aborted) opened(session);
      const end = await stay(session, options.name, signal);
      retry = end.retry ?? 0;
      refusals = end.why === "refused" && await options.token?.() === token ? refusals + 1 : 0;
    } catch (err) {
      if (!reached && attempt === urls.length - 1) unreachable(err);
    }
    if (refusals >= urls.length) {
      throw Object.assign(new Error("the token does not allow this"), { name: "NotAllowedError" });
    }
    if (performance.now() - began >= STABLE) wait = FIRST_RETRY;
    if (!last) continue;
    await clock.sleep(Math.max(wait, retry) * (1 + clock.random() / 5), signal);
    wait = Math.min(2 * wait, LONGEST_RETRY);
  }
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
 * @returns {Promise<import("../chooser/link.js").End>} */
async function stay(session, name, signal) {
  const over = new AbortController(), leave = () => over.abort();
  let end = /** @type {import("../chooser/link.js").End} */ ({ why: "lost" });
  session.closed.then((info) => { end = endOf(info); }, () => {}).then(leave);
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

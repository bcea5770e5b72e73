// One session of a publisher with a relay, and its change to a new token.

import { clock } from "../chooser/clock.js";
import { setPath, withToken } from "../chooser/credential.js";
import { open } from "../chooser/dial.js";
import { Session } from "../moq.js";

/** Milliseconds: how long a relay may take to connect, and how long an old session goes on beside its accepted successor. */
const TIMEOUT = 10_000, HANDOVER = 1000;

/** The wait before a token that could not be put in force is tried again, in milliseconds: at first, and at most. */
const FIRST_RETRY = 1000, LONGEST_RETRY = 30_000;

/** How a session has ended; null = it broke, or the relay is about to leave. @typedef {{ closeCode?: number, reason?: string } | null} End */

/** @typedef {object} Connection
 * @property {Session} session
 * @property {string} token that the relay has been given last
 * @property {Promise<void>} accepted resolves when the relay has accepted the session
 * @property {Promise<End>} ended */

/** Opens a session that lasts until signal aborts.
 *
 * A relay cannot refuse an announcement, only a session. So the session's path is the whole name, and the broadcast has none. The
 * path goes into SETUP, because a page does not learn why the request for a WebSocket was refused.
 * @param {string} url of the relay, with the name as its path @param {import("../chooser/dial.js").Options} access
 * @param {import("../broadcast.js").Broadcast} broadcast @param {AbortSignal} signal @returns {Promise<Connection>} */
export async function connect(url, access, broadcast, signal) {
  const relay = Object.assign(new URL(url), { pathname: "/" });
  const transport = await open(relay.href, { ...access, patience: TIMEOUT });
  setPath(transport, withToken(url, access.token));
  const accepted = broadcast.asked(transport);
  const session = new Session(transport, { publish: broadcast });
  session.setup({ strict: true }).catch(() => {}); // closed says why
  const close = () => session.close(), closed = session.closed.catch(() => null);
  if (signal.aborted) close();
  signal.addEventListener("abort", close);
  closed.then(() => signal.removeEventListener("abort", close));
  // A relay that is leaving serves until the next session is there.
  const ended = Promise.race([closed, session.goingAway.then(() => null)]);
  return { session, token: access.token ?? "", accepted, ended };
}

/** Puts each new token in force until the session ends: within the session, or else by changing to a new one.
 * @param {Connection} connection @param {import("./tokens.js").Tokens} tokens
 * @param {(token: string) => Promise<Connection>} reconnect @returns {Promise<Connection>} the last one, which has ended */
export async function followTokens(connection, tokens, reconnect) {
  for (let wait = FIRST_RETRY; ;) {
    const token = tokens.current, changed = tokens.bell.next, waits = [changed];
    if (token && token !== connection.token) {
      const next = await renew(connection, token, reconnect);
      if (next) {
        [connection, wait] = [next, FIRST_RETRY];
        continue;
      }
      waits.push(clock.sleep(wait));
      wait = Math.min(2 * wait, LONGEST_RETRY);
    }
    if (await Promise.race([connection.ended.then(() => true), ...waits])) return connection;
  }
}

/** Returns the connection that has the token; null if the old one stays with its own.
 * @param {Connection} old @param {string} token @param {(token: string) => Promise<Connection>} reconnect */
async function renew(old, token, reconnect) {
  const renewed = await Promise.race([old.session.renew(token).then(() => true, () => false), old.ended.then(() => null)]);
  if (renewed === null) return null;
  if (renewed) return { ...old, token };
  const next = await reconnect(token).catch(() => null);
  if (!next || !await Promise.race([next.accepted.then(() => true), next.ended.then(() => false)])) return null;
  clock.sleep(HANDOVER).then(() => old.session.close());
  return next;
}

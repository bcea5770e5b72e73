// Keeps a broadcast connected to its relay.

import { claims } from "../chooser/credential.js";
import { connect, followTokens } from "./connection.js";

/** The waits between attempts, in milliseconds. */
const FIRST = 500, LONGEST = 10_000;

/** The code of a session whose token the relay does not take. */
const UNAUTHORIZED = 2;

export class Refused extends Error {}

/** Serves a broadcast until signal aborts. Throws if the relay does not allow it.
 * @param {string} url of the relay, with the name as its path
 * @param {import("../chooser/dial.js").Options & { tokens: import("./tokens.js").Tokens }} access
 * @param {import("../broadcast.js").Broadcast} broadcast @param {AbortSignal} signal
 * @param {(kind: "WebTransport" | "WebSocket" | "") => void} connected is told over what; "" = not any more */
export async function serve(url, { tokens, ...access }, broadcast, signal, connected) {
  const over = new Promise((end) => { signal.addEventListener("abort", end); });
  const dial = (/** @type {string} */ token) => connect(url, { ...access, token }, broadcast, signal);
  for (let wait = FIRST; !signal.aborted; wait = Math.min(2 * wait, LONGEST)) {
    try {
      const first = await dial(tokens.current);
      first.accepted.then(() => {
        if (!signal.aborted) connected(first.session.kind);
        wait = FIRST;
      });
      const last = await followTokens(first, tokens, dial), end = await last.ended;
      if (end?.closeCode === UNAUTHORIZED && last.token === tokens.current) refuse(end.reason, last.token);
    } catch (err) {
      if (err instanceof Refused) throw err;
    }
    if (signal.aborted) return;
    connected("");
    await Promise.race([over, new Promise((wake) => { setTimeout(wake, wait * (0.8 + 0.4 * Math.random())); })]);
  }
}

/** Throws, unless only the session's grant has expired and the relay may give another.
 * @param {string | undefined} reason with which the relay has closed the session @param {string} token */
function refuse(reason, token) {
  if (reason === "expired" && !hasExpired(token)) return;
  if (reason === "expired" || reason === "token-expired") throw new Refused("Your token has expired, so you are no longer allowed to publish.");
  throw new Refused("You are not allowed to publish under this name. Check the name and the token.");
}

/** @param {string} token */
function hasExpired(token) {
  return (claims(token)?.exp ?? Infinity) * 1000 <= Date.now() + 1000;
}

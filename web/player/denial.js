// Finds out why a relay keeps a player out. A browser does not tell a page why a connection failed, so this asks over HTTP.

import { claims, withToken } from "../chooser/credential.js";
import { mayBePlain } from "../transport.js";

/** Milliseconds that a relay has to answer. */
const PATIENCE = 20_000;

/** @typedef {import("./state.js").Denial} Denial */

/** Why a relay has not accepted a token. @param {string} token "" = none @param {number} wall milliseconds since 1970
 * @returns {Denial} */
export function tokenDenial(token, wall) {
  if (!token) return "unauthorized";
  return (claims(token)?.exp ?? Infinity) * 1000 <= wall ? "expired" : "rejected";
}

/** Asks a relay whether it lets a token read a broadcast. The token travels in plain text only where a WebSocket's would.
 * @param {string} relay its URL for WebSockets @param {string} name of the broadcast
 * @param {{ token: string, pinned: boolean, admitted: boolean }} access pinned: the page has given the hash of a certificate;
 *   admitted: the relay has given the token a session, so it is valid for some names
 * @returns {Promise<Denial | null>} null: it does, or it does not answer */
export async function askDenial(relay, name, { token, pinned, admitted }) {
  const base = new URL(relay.replace(/^ws/, "http")), plain = base.origin.replace(/^https/, "http");
  const tries = base.protocol === "https:" && mayBePlain(base.href);
  const question = `${base.pathname.replace(/\/$/, "")}/announced/${name.split("/").map(encodeURIComponent).join("/")}`;
  const ask = (/** @type {string} */ origin) => statusOf(withToken(origin + question, token));

  let status = await ask(base.origin);
  if (status === 0 && tries) {
    if (!pinned) return !admitted && await statusOf(`${plain}/certificate.sha256`) === 200 ? "untrusted" : null;
    status = await ask(plain);
  }
  if (status !== 401 && status !== 403) return null;
  const denial = tokenDenial(token, Date.now());
  return denial === "rejected" && admitted ? "forbidden" : denial;
}

/** @param {string} url @returns {Promise<number>} 0: no answer */
function statusOf(url) {
  return fetch(url, { method: "HEAD", cache: "no-store", signal: AbortSignal.timeout(PATIENCE) }).then(({ status }) => status, () => 0);
}

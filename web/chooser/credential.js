// Tokens: how long they last, and how a session shows one.

import { Cursor, Writer } from "../bytes.js";

/** The stream type and the parameter of moq-lite's SETUP (section 5). */
const SETUP = 1, PATH = 2;

/** The share of a token's life after which another is fetched. */
const RENEW = 0.8;

/** A short token is renewed so many milliseconds before it expires, or halfway through. That leaves time for retries. */
const MARGIN = 10_000;

/** The bounds of the wait after a renewal has failed, in milliseconds. */
const MIN_RETRY = 1000, MAX_RETRY = 5000;

/** In how many milliseconds to renew a token that has just come. Its own times say how long it lives; the
 * clock of this machine, which may be wrong, can only shorten that.
 * @param {{ token?: string, expires_at?: number }} descriptor expires_at: in seconds since 1970
 * @param {number} wall milliseconds since 1970 @returns {number} Infinity: never */
export function renewIn({ token = "", expires_at }, wall) {
  const { iat, exp = expires_at } = claims(token);
  if (exp === undefined) return Infinity;
  const left = exp * 1000 - wall, whole = iat === undefined ? left : (exp - iat) * 1000;
  const life = left > 0 && left < whole ? left : Math.max(whole, 0);
  return Math.min(RENEW * life, Math.max(life - MARGIN, life / 2));
}

/** In how many milliseconds to try again after a renewal has failed. @param {number} left until the token expires */
export function retryIn(left) {
  return left > 0 ? Math.min(Math.max(left / 4, MIN_RETRY), MAX_RETRY) : MAX_RETRY;
}

/** Whether a token lasts until the end that no renewal passes.
 * @param {{ token?: string, expires_at?: number, ends_at?: number }} descriptor times in seconds since 1970 */
export function isFinal({ token = "", expires_at, ends_at }) {
  return Boolean(ends_at) && Number(claims(token)?.exp ?? expires_at) >= Number(ends_at);
}

/** Whether two tokens of the control API are for the same seat. @param {string} a @param {string} b */
export function sameSeat(a, b) {
  const [first, second] = [a, b].map((token) => /** @type {{ sub?: unknown, jti?: unknown } | null} */ (claims(token)));
  const stream = (/** @type {unknown} */ id) => String(id).split(".")[0];
  return Boolean(first?.sub) && first?.sub === second?.sub && stream(first?.jti) === stream(second?.jti);
}

/** What a JWT says, unverified: that is the relay's business. @returns {{ iat?: number, exp?: number }} */
export function claims(token) {
  try {
    return JSON.parse(atob(token.split(".")[1].replaceAll("-", "+").replaceAll("_", "/")));
  } catch {
    return {};
  }
}

/** A relay's URL with the token in it. @param {string} url @param {string} [token] */
export function withToken(url, token) {
  if (!token) return url;
  const u = new URL(url);
  u.searchParams.set("jwt", token);
  return u.href;
}

/** Lets the SETUP that a client will write on a transport carry the token, whichever client that is.
 * @param {WebTransport} transport that speaks moq-lite-05, before its first stream
 * @param {string} url of the relay @param {string} [token] */
export function present(transport, url, token) {
  if (token) setPath(transport, withToken(url, token));
}

/** Lets that SETUP carry the path and query of a URL, which relays prefer to those that were dialled.
 * @param {Pick<WebTransport, "createUnidirectionalStream">} transport @param {string} url */
export function setPath(transport, url) {
  const { pathname, search } = new URL(url);
  const open = transport.createUnidirectionalStream;
  transport.createUnidirectionalStream = async function (...options) {
    transport.createUnidirectionalStream = open; // SETUP is the first
    return insertion(await open.apply(transport, options), pathname + search);
  };
}

/** Passes bytes on to a stream, with a path in the SETUP that they begin with. Not by a pipe: Chromium's
 * page crashes when the session of a piped stream is refused.
 * @param {WritableStream<Uint8Array>} stream @param {string} path */
function insertion(stream, path) {
  const writer = stream.getWriter();
  let held = /** @type {Uint8Array | null} */ (new Uint8Array());
  return new WritableStream({
    write(chunk) {
      if (held === null) return writer.write(chunk);
      held = new Uint8Array([...held, ...chunk]);
      const whole = insertPath(held, path);
      if (whole === null) return;
      held = null;
      return writer.write(whole);
    },
    close: () => writer.close(),
    abort: (reason) => writer.abort(reason),
  });
}

/** Adds a path to a SETUP stream's bytes. null: they are not complete.
 * @param {Uint8Array} bytes @param {string} path */
export function insertPath(bytes, path) {
  let body, rest;
  try {
    const r = new Cursor(bytes);
    if (r.varint() !== SETUP) return bytes;
    body = new Cursor(r.bytes());
    rest = r.take(r.left);
  } catch {
    return null;
  }
  return new Writer().varint(SETUP).message((m) => {
    m.varint(body.varint() + 1).varint(PATH).string(path).append(body.take(body.left));
  }).append(rest).done();
}

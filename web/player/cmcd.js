// Sends a player's reports to the control API, in the event mode of CMCD version 2 (CTA-5004-B).

/** Milliseconds between two requests, on average. When an encoder stops, all its viewers have something to report at once. */
const SPACING = 4000;

/** Milliseconds that the API may take to answer. */
const PATIENCE = 10_000;

/** How many reports wait at most. The API takes 100 at once, and their totals make up for those that are dropped. */
const MOST = 80;

/** Answers of an API that does not have the call, and of one that does not accept the token. */
const UNKNOWN = [404, 405], DENIED = [401, 403, 410];

/** The URLs that have given such an answer, for all players of the page. @type {Set<string>} */
const unknown = new Set();

/** Keys whose value is a list, and those that are rounded to 100. */
const LISTS = ["bl", "br", "bsa", "bsda", "ec", "mtp"], COARSE = ["bl", "mtp"];

/** @typedef {Record<string, string | number | boolean | undefined>} Keys */

/** Where a player reports, and with which token; "" = none. @typedef {{ url: string, token: string }} Target */

/** Writes a report as a dictionary of RFC 8941, in the order of its keys. Strings have to be printable ASCII. @param {Keys} keys */
export function encode(keys) {
  return Object.keys(keys).sort().flatMap((key) => {
    let value = keys[key];
    if (value === undefined || value === false) return [];
    if (value === true) return key;
    if (typeof value === "number") value = COARSE.includes(key) ? Math.round(value / 100) * 100 : Math.round(value);
    else if (key === "sid" || key === "ec") value = JSON.stringify(value);
    return LISTS.includes(key) ? `${key}=(${value})` : `${key}=${value}`;
  }).join();
}

/** The reports of one session id. */
export class Outbox {
  // crypto.randomUUID is missing on pages that came over plain HTTP.
  #sid = Array.from(crypto.getRandomValues(new Uint32Array(4)), (n) => n.toString(16).padStart(8, "0")).join("");
  #sn = 0;
  #lines = /** @type {string[]} */ ([]);
  #next = -Infinity; // when a request may be made
  #denied = /** @type {string | null} */ (null); // the token that the API has refused

  /** @param {Keys} keys */
  add(keys) {
    this.#lines.push(encode({ ...keys, sid: this.#sid, sn: this.#sn++, ts: Date.now(), v: 2 }));
    if (this.#lines.length > MOST) this.#lines.shift();
  }

  /** Sends what waits, if a request is due. What does not arrive is sent again.
   * @param {number} now @param {Target} target @param {boolean} [leaving] the page may not run again, so it cannot wait */
  async send(now, { url, token }, leaving = false) {
    if (this.#lines.length === 0 || now < this.#next && !leaving || token === this.#denied || unknown.has(url)) return;
    const lines = [...this.#lines];
    this.#next = Infinity;
    const status = await fetch(url, {
      method: "POST", body: lines.join("\n"), keepalive: true, signal: AbortSignal.timeout(PATIENCE),
      headers: { "Content-Type": "application/cmcd", ...(token && { Authorization: `Bearer ${token}` }) },
    }).then((response) => response.status, () => 0);
    const failed = status === 0 || status === 429 || status >= 500;
    this.#next = now + SPACING * (0.75 + Math.random() / 2) * (failed ? 2 : 1);
    if (UNKNOWN.includes(status)) unknown.add(url);
    if (DENIED.includes(status)) this.#denied = token;
    else if (!failed) this.#lines = this.#lines.filter((line) => !lines.includes(line));
  }
}

// The viewer's credential for the control API: what the page has given the player, and its renewals.

import { claims } from "../chooser/credential.js";

/** The answer of POST /v1/tokens/viewer. @typedef {import("../chooser.js").Descriptor & { broadcast: string }} Descriptor */
/** @typedef {Pick<import("../api.js").API, "admit" | "refresh">} API */

/** Statuses with which the API refuses a token or a stream, rather than fails. */
const REFUSED = [401, 403, 404, 410];

export class Pass {
  /** The token that lasts longest; "" = the page has given none. */
  token;
  #unused;

  /** @param {string} token @param {Descriptor | null} [descriptor] that the token came in */
  constructor(token, descriptor = null) {
    this.token = token;
    this.#unused = descriptor;
  }

  /** Returns the token's seat. If there is no token, or it is of no use for the stream, it takes a public seat.
   * @param {API} api @param {string} stream its id; "" = that of the token
   * @param {Parameters<API["admit"]>[1]} options @returns {Promise<Descriptor>} */
  async seat(api, stream, options) {
    if (!this.token) return api.admit(stream, options);
    let refusal = /** @type {unknown} */ (new Error("the token is for another stream"));
    try {
      const descriptor = await this.#describe(api);
      if (!stream || descriptor.stream === stream) return descriptor;
    } catch (err) {
      if (!stream || !isRefusal(err)) throw err;
      refusal = err;
    }
    return api.admit(stream, options).catch((err) => { throw isRefusal(err) ? refusal : err; });
  }

  /** Takes a renewal, unless the page's token outlasts it. Returns whether it did. @param {string} token */
  keep(token) {
    if (!this.token || token === this.token) return false;
    const had = /** @type {{ exp?: number, sub?: string } | null} */ (claims(this.token)), got = /** @type {typeof had} */ (claims(token));
    if (had?.sub === got?.sub && Number(had?.exp) > Number(got?.exp)) return false;
    this.token = token;
    return true;
  }

  /** @param {API} api @returns {Promise<Descriptor>} */
  async #describe(api) {
    const { token } = this, unused = this.#unused;
    this.#unused = null; // its list of relays ages
    if (unused) return unused;
    const renewed = /** @type {Descriptor} */ (await api.refresh(token));
    // A renewal drops a right to rewind that was granted to one token, so that token is used first.
    return rewinds(token) && !rewinds(renewed.token ?? "") ? { ...renewed, token } : renewed;
  }
}

/** @param {unknown} err */
function isRefusal(err) {
  return REFUSED.includes(/** @type {{ status: number }} */ (err).status);
}

/** @param {string} token */
function rewinds(token) {
  return JSON.stringify(claims(token)).includes("/.rewind");
}

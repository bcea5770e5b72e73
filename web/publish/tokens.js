// The token of a publisher: the one that the page has set last, or its renewal from the control API.

import { Bell } from "../broadcast.js";
import { clock as realClock } from "../chooser/clock.js";
import { claims, isFinal, renewIn, retryIn } from "../chooser/credential.js";

/** Statuses with which the control API refuses to renew a token, rather than fails. */
const REFUSED = [401, 403, 404, 410];

/** The shortest time between two calls of the control API, in milliseconds. */
const MIN_INTERVAL = 1000;

export class Tokens {
  /** The token to use now; "" = none. */
  current = "";
  /** Rings when current changes. */
  bell = new Bell();

  /** @param {string} token */
  set(token) {
    if (token === this.current) return;
    this.current = token;
    this.bell.ring();
  }

  /** Renews the current token before it expires, until signal aborts.
   * @param {Pick<import("../api.js").API, "refresh">} api @param {AbortSignal} signal
   * @param {(token: string) => void} renewed is told each new token @param {typeof realClock} [clock] */
  async keepFresh(api, signal, renewed, clock = realClock) {
    let final = ""; // the token that the API will not extend
    while (!signal.aborted) {
      const token = this.current, replaced = new AbortController();
      this.bell.next.then(() => replaced.abort());
      const wanted = AbortSignal.any([signal, replaced.signal]);
      const answer = token === final ? null : await renewInTime(api, token, wanted, clock);
      if (answer?.token && !wanted.aborted) {
        if (isFinal(answer)) final = answer.token;
        this.set(answer.token);
        renewed(answer.token);
      }
      await aborted(wanted);
    }
  }
}

/** Waits until a token is due, and gets its successor. Resolves with null if there will be none, or signal aborts.
 * @param {Pick<import("../api.js").API, "refresh">} api @param {string} token @param {AbortSignal} signal @param {typeof realClock} clock */
async function renewInTime(api, token, signal, clock) {
  let wait = renewIn({ token }, clock.wall());
  while (Number.isFinite(wait)) {
    await sleepLong(Math.max(wait, MIN_INTERVAL), signal, clock);
    if (signal.aborted) break;
    try {
      const answer = await api.refresh(token);
      return Number(answer.expires_at) > Number(claims(token).exp) ? answer : null;
    } catch (err) {
      if (REFUSED.includes(/** @type {{ status: number }} */ (err).status)) break;
      wait = retryIn(Number(claims(token).exp) * 1000 - clock.wall());
    }
  }
  return null;
}

/** The longest single wait in milliseconds. Timers overflow after 24 days, and stand still while the machine sleeps. */
const MAX_SLEEP = 10_000;

/** @param {number} milliseconds @param {AbortSignal} signal @param {typeof realClock} clock */
async function sleepLong(milliseconds, signal, clock) {
  const end = clock.now() + milliseconds;
  while (!signal.aborted && clock.now() < end) await clock.sleep(Math.min(end - clock.now(), MAX_SLEEP), signal);
}

/** @param {AbortSignal} signal @returns {Promise<unknown>} */
function aborted(signal) {
  return signal.aborted ? Promise.resolve() : new Promise((wake) => { signal.addEventListener("abort", wake); });
}

// Which relay to connect to next. No clock and no network: times are given, in
// milliseconds by a clock that only goes forward.

import { allowance } from "./steering.js";

/** A relay as the control API lists it; region and id only where there is a fleet.
 * @typedef {{ url: string, region?: string, id?: string, tier?: number }} Relay */

/** What is known of one.
 * @typedef {{ relay: Relay, rtt: number | null, likely: number | null, lost: number | null, full: boolean, until: number }} Entry
 *   rtt: to it, null = it did not answer; likely: the round trip to its region, if it came with a newer list;
 *   lost: when it broke off; until: not to be asked before */

/** How long a relay that broke off stays behind those that did not. */
const GRUDGE = 60_000;

/** Waits when no relay is left to ask double up to LONGEST. */
const FULL = 2000, UNREACHABLE = 500, LONGEST = 16_000;

/** The relays of a list: their order by round trip, and which are full or dead. */
export class Relays {
  #all = /** @type {Entry[]} */ ([]); // in the API's order
  #unlisted = /** @type {Entry[]} */ ([]); // the relay in use, if the list does not have it
  #rounds = 0; // waits since a relay served
  #retry = FULL; // what the relays ask for
  #steering = /** @type {import("./steering.js").Steering | undefined} */ (undefined);

  /** @param {Relay[]} relays in the API's order */
  constructor(relays) {
    this.replace(relays);
  }

  /** Takes a newer list; what is known of relays on both stays. @param {Relay[]} relays
   * @param {import("./steering.js").Steering} [steering] @param {Relay} [current] the relay in use, whose round trip stays known */
  replace(relays, steering, current) {
    const known = [...this.#all, ...this.#unlisted];
    this.#steering = steering;
    this.#all = relays.map((relay) => ({
      rtt: null, likely: roundTripTo(relay.region, known), lost: null, full: false, until: 0, ...known.find((e) => e.relay.url === relay.url), relay,
    }));
    this.#unlisted = known.filter((e) => e.relay.url === current?.url && !relays.some(({ url }) => url === current.url));
  }

  /** Those whose round trip is not known. @param {Relay[]} relays */
  unmeasured(relays) {
    return relays.filter(({ url }) => !(url in this.rtt));
  }

  /** Round trips by URL, in milliseconds. @returns {Record<string, number>} */
  get rtt() {
    return Object.fromEntries([...this.#all, ...this.#unlisted].filter((e) => e.rtt !== null).map((e) => [e.relay.url, e.rtt]));
  }

  /** @param {Relay} relay @param {number} rtt in milliseconds */
  measured(relay, rtt) {
    this.#change(relay, { rtt });
  }

  /** It is at its limit. @param {number} now @param {Relay} relay @param {number} [retry] how long it wants to be left alone */
  full(now, relay, retry = FULL) {
    this.#retry = retry;
    this.#change(relay, { full: true, until: now + retry });
  }

  /** A session that it served broke. @param {number} now @param {Relay} relay */
  lost(now, relay) {
    this.#change(relay, { lost: now });
  }

  /** It could not be reached, or would not serve. @param {number} now @param {Relay} relay */
  failed(now, relay) {
    this.#change(relay, { lost: now, full: false, until: now + UNREACHABLE });
  }

  /** @param {Relay} relay */
  served(relay) {
    this.#rounds = 0;
    this.#change(relay, { lost: null, full: false, until: 0 });
  }

  /** The best relay that may be asked now, or how long to wait until one may.
   * @param {number} now
   * @param {number} [random] from 0 to 1: makes the wait for relays that cannot be reached half as long, up to half as long again.
   *   To a browser, a relay that refuses handshakes in a storm is such a relay, and it would idle between the waves of a crowd
   *   that all wait alike
   * @returns {{ relay: Relay } | { full: boolean, waitMs: number }} full: at least one was reached, and is */
  next(now, random = 0.5) {
    const best = this.#order(now).find((e) => e.until <= now);
    if (best) return { relay: best.relay };
    const full = this.#all.some((e) => e.full);
    const doubled = Math.min((full ? this.#retry : UNREACHABLE) * 2 ** this.#rounds++, LONGEST);
    const waitMs = full ? doubled : Math.min(Math.round(doubled * (0.5 + random)), LONGEST);
    for (const e of this.#all) e.until = now + waitMs;
    return { full, waitMs };
  }

  /** Nearest first, then those that did not answer, then those that broke off, the latest last. */
  #order(now) {
    const broke = (e) => e.lost !== null && now - e.lost < GRUDGE;
    const good = this.#all.filter((e) => !broke(e));
    return [
      ...nearestFirst(good.filter((e) => distance(e) !== null), this.#steering),
      ...good.filter((e) => distance(e) === null),
      ...this.#all.filter(broke).sort((a, b) => a.lost - b.lost),
    ];
  }

  #change(relay, change) {
    const entry = [...this.#all, ...this.#unlisted].find((e) => e.relay.url === relay.url);
    if (entry) Object.assign(entry, change);
  }
}

/** The round trip to a relay, measured or likely. @param {Entry} entry */
function distance({ rtt, likely }) {
  return rtt ?? likely;
}

/** The shortest round trip to a relay of a region; null = none is known. @param {string | undefined} region @param {Entry[]} entries */
function roundTripTo(region, entries) {
  const known = entries.filter((e) => region && e.relay.region === region).flatMap((e) => distance(e) ?? []);
  return known.length > 0 ? Math.min(...known) : null;
}

/** Sorts by round trip. Those within their allowance of the nearest that is left keep the order in which
 * they came. @param {Entry[]} entries */
function nearestFirst(entries, steering) {
  const sorted = [];
  for (let rest = entries; rest.length > 0;) {
    const nearest = rest.reduce((a, b) => (distance(b) < distance(a) ? b : a));
    sorted.push(...rest.filter((e) => distance(e) < distance(nearest) + allowance(e.relay, nearest.relay, steering)));
    rest = rest.filter((e) => !sorted.includes(e));
  }
  return sorted;
}

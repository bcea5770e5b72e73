// Follows the catalog of a broadcast, and that of its transcoder.

import { clock } from "../chooser/clock.js";
import { newestOnly, read } from "./catalog.js";

/** Where a transcoder publishes, below its source. */
export const TRANSCODED = ".transcode.hang";

/** Milliseconds: the least time between two subscriptions, and for how long a transcoder's catalog outlasts its subscription. */
const PAUSE = 500, STALE = 3000;

/** Older relays announce a transcoder wherever its source is. So the pause grows to a quarter of the time without a catalog,
 * up to so many milliseconds. */
const RAREST = 30_000;

/** @typedef {import("../moq.js").Session} Session */
/** @typedef {import("../moq.js").Track} Track */
/** @typedef {ReturnType<typeof read>} Catalog */

/** @param {Session} session @param {string} broadcast */
export function subscribeToCatalog(session, broadcast) {
  return session.subscribe(broadcast, "catalog.json", { priority: 255 });
}

/** Follows a catalog until the function that it returns is called. With awaitEnd, that function leaves the current subscription
 * open until its next call, only to learn whether the track finishes.
 * @param {Session} session @param {string} broadcast
 * @param {{ take: (catalog: Catalog) => void, lost: () => void, finished?: () => void, early?: Promise<Track | null> | null, rarest?: number }} options lost: a
 *   subscription has ended or was refused; finished: before that, if the publisher has ended the track;
 *   early: one to begin with, unless it was refused; rarest: the longest pause */
export function followCatalog(session, broadcast, { take, lost, finished, early, rarest = PAUSE }) {
  const quit = new AbortController(), unsubscribe = new AbortController();
  let missing = /** @type {number | null} */ (null); // since when
  const found = (/** @type {Catalog} */ catalog) => {
    missing = null;
    if (!quit.signal.aborted) take(catalog);
  };
  (async () => {
    for (let track = await early; track || !quit.signal.aborted; track = null) {
      const began = performance.now();
      try {
        await readCatalogs(track ?? await subscribeToCatalog(session, broadcast), unsubscribe.signal, found);
        if (!unsubscribe.signal.aborted) finished?.();
      } catch {
        // not there yet, or no more
      }
      if (quit.signal.aborted) return;
      lost();
      const now = performance.now(), pause = Math.min(Math.max((now - (missing ??= now)) / 4, PAUSE), rarest);
      await clock.sleep(Math.max(0, began + pause - now), quit.signal);
    }
  })();
  return ({ awaitEnd = false } = {}) => {
    quit.abort();
    if (!awaitEnd) unsubscribe.abort();
  };
}

/** @param {Track} track @param {AbortSignal} signal @param {(catalog: Catalog) => void} take */
async function readCatalogs(track, signal, take) {
  if (signal.aborted) return track.close();
  const isNewest = newestOnly(), close = () => track.close();
  signal.addEventListener("abort", close);
  try {
    for await (const group of track) {
      for await (const { payload } of group) {
        if (isNewest(performance.now(), group.sequence)) take(read(JSON.parse(new TextDecoder().decode(payload))));
        break; // more of a group would be changes to it, which nobody publishes
      }
    }
  } finally {
    signal.removeEventListener("abort", close);
  }
}

/** Follows what transcoders offer for a broadcast, for as long as the session lasts.
 * @param {Session} session @param {string} source @param {(catalog: Catalog | null) => void} offered */
export async function followTranscoded(session, source, offered) {
  const broadcast = `${source}/${TRANSCODED}`;
  let stop = () => {}, expiry = /** @type {ReturnType<typeof setTimeout> | undefined} */ (undefined);
  const take = (/** @type {Catalog | null} */ catalog) => {
    clearTimeout(expiry);
    expiry = undefined;
    offered(catalog);
  };
  const lost = () => { expiry ??= setTimeout(() => take(null), STALE); };
  lost(); // what an earlier session has brought
  try {
    for await (const { name, live } of session.announced(broadcast)) {
      if (name !== "") continue;
      stop(); // another worker, perhaps
      if (live) stop = followCatalog(session, broadcast, { take, lost, rarest: RAREST });
      else take(null);
    }
  } catch {
    // The session is over, or the relay does not allow the name.
  }
  stop();
  clearTimeout(expiry);
}

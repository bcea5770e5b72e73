// Which renditions a player can choose from: the catalog's and a transcoder's, less those that have failed. No clock: times are
// given, in milliseconds.

import { bestFirst, isRemote } from "../abr/ladder.js";
import { TRANSCODED } from "./catalogs.js";

/** For how long a rendition that cannot be received is left out. It doubles with each failure. */
const FIRST = 4000, LONGEST = 120_000;

/** @typedef {import("./catalog.js").Rendition} Rendition */
/** @typedef {import("./catalogs.js").Catalog} Catalog */

/** The broadcast that has a rendition's track. In hang a reference resolves like a relative URL, and one that leads above the
 * root names nothing: then this throws. @param {Rendition} rendition @param {string} source the broadcast that is played */
export function broadcastOf({ broadcast, track }, source) {
  if (track) return `${source}/${TRANSCODED}`;
  if (!broadcast) return source;
  const path = source.split("/").filter(Boolean).slice(0, -1);
  for (const segment of broadcast.split("/").filter((s) => s !== "" && s !== ".")) {
    if (segment !== "..") path.push(segment);
    else if (path.pop() === undefined) throw new Error(`"${broadcast}" leads above the root`);
  }
  return path.join("/");
}

export class Renditions {
  source = /** @type {Catalog} */ ({ video: [], audio: [], wall: null });
  transcoded = /** @type {Catalog | null} */ (null);
  /** Codecs that the browser does not decode. */
  rejected = /** @type {Set<string>} */ (new Set());
  #failed = /** @type {Map<string, { until: number, wait: number }>} */ (new Map()); // by name

  /** Those of a kind, video the best first. If all have failed, they are all there is. @param {number} now @param {"video" | "audio"} kind */
  list(now, kind) {
    const decodable = preferring(this.#merged(kind), (r) => !this.rejected.has(r.codec));
    return preferring(decodable, (r) => now >= (this.#failed.get(r.name)?.until ?? now));
  }

  /** A rendition that the browser has refused stays chosen if there is no other, but is not subscribed to.
   * @param {Rendition} rendition */
  decodes({ codec }) {
    return !this.rejected.has(codec);
  }

  /** The lowest video that the publisher sends itself. */
  get original() {
    return this.source.video.findLast((r) => !isRemote(r));
  }

  /** Whether the video or the audio can be decoded only as a transcoder makes it. */
  get substituted() {
    const decodable = (/** @type {Rendition} */ r) => !this.rejected.has(r.codec);
    return /** @type {const} */ (["video", "audio"]).some((kind) => !this.source[kind].some(decodable) && this.#merged(kind).some(decodable));
  }

  /** A rendition cannot be received, so neither can the others of its broadcast. @param {number} now @param {Rendition} rendition */
  failed(now, { kind, name, broadcast, track }) {
    const all = this.#merged(kind), before = this.#failed.get(name);
    if (before && now < before.until || !all.some((r) => r.name === name)) return;
    for (const [other, { until }] of this.#failed) if (now > until + LONGEST) this.#failed.delete(other);
    const wait = Math.min(2 * (this.#failed.get(name)?.wait ?? FIRST / 2), LONGEST);
    for (const r of all) if (track ? r.track : r.broadcast === broadcast) this.#failed.set(r.name, { until: now + wait, wait });
  }

  /** Another session may have other rights and routes. */
  forgetFailures() {
    this.#failed.clear();
  }

  /** A transcoder's video adds steps. Its audio and its fallbacks only stand in for a track that the browser does not decode.
   * @param {"video" | "audio"} kind @returns {Rendition[]} */
  #merged(kind) {
    const own = this.source[kind], run = this.source.run ?? "";
    const madeFrom = (/** @type {Rendition} */ r) => (this.transcoded?.[kind] ?? [])
      .filter(({ transcoded }) => transcoded?.from === r.name && transcoded.run === run && (!transcoded.fallback || this.rejected.has(r.codec)))
      .map((made) => ({ ...made, track: made.name, captions: r.captions }));
    if (kind === "video") return [...own, ...own.flatMap(madeFrom)].sort(bestFirst);
    return own.map((r) => {
      const [copy] = this.rejected.has(r.codec) ? madeFrom(r) : [];
      return copy ? { ...copy, name: r.name, label: r.label, language: r.language } : r;
    });
  }
}

/** @param {Rendition[]} all @param {(rendition: Rendition) => boolean} good */
function preferring(all, good) {
  return all.some(good) ? all.filter(good) : all;
}

// The captions in the video that an engine plays.

import { samplesOf } from "../media/samples.js";
import { startedChannel } from "./channels.js";
import { Decoder } from "./decoder.js";
import { History } from "./history.js";
import { pairsOf } from "./sei.js";

/** @typedef {import("../media/catalog.js").Rendition} Rendition */

/** Milliseconds by which browsers round the timestamp of the frame that they show. */
const ROUNDING = 1;

export class EmbeddedCaptions {
  /** The channels that were seen or declared, with their languages; "" = unknown. @type {Map<string, string>} */
  channels = new Map();
  #history = new History();
  #decoders = /** @type {Map<string, Decoder>} */ (new Map());
  #epoch = 0; // of the history, when the last frame was shown
  #pts = -Infinity;
  #lines = /** @type {Map<string, import("./decoder.js").Line[]>} */ (new Map());
  #library = /** @type {typeof import("./cea608.js") | null} */ (null);
  #loading = /** @type {Promise<void> | null} */ (null);

  /** Loads the library, once. Until it is there, no channel has lines. */
  load() {
    return this.#loading ??= import("./cea608.js").then((library) => { this.#library = library; }, (err) => console.warn("captions:", err));
  }

  /** Takes the samples of a frame, in decoding order. @param {Rendition} rendition @param {import("../media/samples.js").Sample[]} samples */
  put(rendition, samples) {
    if (rendition.kind !== "video") return;
    if (samples[0]?.key) {
      this.#history.begin(rendition, samples[0].pts / 1000, samples[0].data.length);
      for (const [channel, language] of rendition.captions ?? []) this.channels.set(channel, language);
    }
    for (const { pts, data } of samples) {
      const pairs = pairsOf(rendition, data);
      for (const channel of pairs.map(startedChannel)) if (channel && !this.channels.has(channel)) this.channels.set(channel, "");
      this.#history.add(rendition, { pts: pts / 1000, pairs });
    }
  }

  /** Like put, for an engine that does not parse frames. @param {Rendition} rendition @param {Uint8Array} payload @param {boolean} first of its group */
  putFragment(rendition, payload, first) {
    try {
      if (rendition.kind === "video") this.put(rendition, samplesOf(rendition, payload, first));
    } catch {
      // The browser gets the same fragment, and reports it if it is damaged.
    }
  }

  /** Playback pauses, seeks, or changes to another publisher. */
  interrupt() {
    this.#history.interrupt();
  }

  /** A frame is on the screen. @param {number} pts in milliseconds */
  shown(pts) {
    if (pts < this.#pts || this.#epoch !== this.#history.epoch) this.#decoders.clear();
    [this.#pts, this.#epoch] = [pts, this.#history.epoch];
    this.#lines.clear();
  }

  /** The lines that belong to the frame on the screen. @param {string} channel */
  lines(channel) {
    if (this.#library && !this.#lines.has(channel)) {
      const decoder = this.#decoders.get(channel) ?? new Decoder(this.#library.Cta608Parser, channel);
      this.#decoders.set(channel, decoder);
      this.#lines.set(channel, decoder.advance(this.#history, this.#pts + ROUNDING));
    }
    return this.#lines.get(channel) ?? [];
  }
}

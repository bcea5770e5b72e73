// Tells the control API what a pipeline shows, so that it can say why a viewer's video froze.

import { Outbox } from "./cmcd.js";
import { Experience } from "./experience.js";
import { isBusy, isPlaying } from "./state.js";

/** @typedef {import("./pipeline.js").Pipeline} Pipeline */
/** @typedef {import("./experience.js").Facts} Facts */
/** @typedef {import("./state.js").State} State */

export class Reporter {
  #pipeline;
  #target;
  #state = /** @type {State} */ ("unset");
  #session = /** @type {{ outbox: Outbox, experience: Experience } | null} */ (null);
  #hidden = document.hidden;
  #video = true; // the viewer wants video, and the broadcast has some
  #over = new AbortController();

  /** @param {Pipeline} pipeline @param {() => import("./cmcd.js").Target | null} target null = there is nobody to tell, for now */
  constructor(pipeline, target) {
    this.#pipeline = pipeline;
    this.#target = target;
    addEventListener("pagehide", () => this.quit(), { signal: this.#over.signal });
  }

  /** Call it for each frame that is shown, and several times a second. @param {State} [state] the player's, if it is new */
  update(state = this.#state) {
    const now = performance.now(), hides = document.hidden && !this.#hidden; // a phone may end a hidden page without a word
    this.#state = state;
    this.#hidden = document.hidden;
    if (state === "unset") return;
    this.#session ??= this.#begin();
    this.#session.experience.update(now, this.#facts);
    this.#send(now, hides);
  }

  /** Ends the session. The next update begins another. */
  quit() {
    const now = performance.now();
    this.#session?.experience.update(now, { ...this.#facts, halt: "q" });
    this.#send(now, true);
    this.#session = null;
    this.#state = "unset";
  }

  close() {
    this.quit();
    this.#over.abort();
  }

  #begin() {
    const outbox = new Outbox();
    return { outbox, experience: new Experience((report) => outbox.add({ ...report, ...this.#figures })) };
  }

  /** @param {number} now @param {boolean} leaving */
  #send(now, leaving) {
    const target = this.#target();
    if (target) this.#session?.outbox.send(now, target, leaving);
  }

  /** @returns {Facts} */
  get #facts() {
    const { hls, screen, hasVideo, hidden } = this.#pipeline, halt = this.#halt;
    if (hls) {
      const { dropped, frames } = hls, progress = frames > 0 ? frames - dropped : hls.currentTime; // not every browser counts frames
      return { halt, hidden: document.hidden, source: "hls", starved: false, progress, buffer: hls.ahead * 1000, dropped };
    }
    const hasAudio = screen.audioTracks.now >= 0;
    if (hasVideo || hasAudio) this.#video = hasVideo && !(hasAudio && screen.film.audioOnly); // an interrupted broadcast has neither
    const video = this.#video, source = [video, screen.usesWebCodecs, screen.rewind.playback === null].join();
    const starved = video && screen.film.slow && screen.qualities.now < 0;
    const progress = video ? screen.frames : screen.mediaTime ?? 0;
    return { halt, hidden: hidden || document.hidden, source, starved, progress, buffer: screen.overdue, dropped: screen.dropped };
  }

  /** @returns {Facts["halt"]} */
  get #halt() {
    const state = this.#state, { hls, deck, screen: { film, rewind } } = this.#pipeline;
    if (state === "paused") return "a";
    if (this.#error) return "f";
    if (state === "queued" || state === "offline") return "d";
    const finished = !hls && !rewind.playback && film.ended && film.interrupted === null; // the state says so only seconds later
    if (finished || !isPlaying(state) && !isBusy(state)) return "e";
    return deck.seeking ? "k" : null;
  }

  /** The code of a fatal error. A token that is refused cannot report that. */
  get #error() {
    return this.#state === "unsupported" || this.#pipeline.hls && this.#state === "unreachable" ? this.#state : undefined;
  }

  /** Live media arrives no faster than it is made, so only a line that is too slow shows its throughput. */
  get #figures() {
    const { hls, screen, rendition } = this.#pipeline, ec = this.#error;
    if (hls) return { sf: "h", ec };
    const { bitrate, latency, film } = screen, kbps = (rendition?.bitrate || bitrate) / 1000;
    return { sf: "o", ec, br: kbps || undefined, mtp: film.slow ? bitrate / 1000 : undefined, ltc: latency !== null && latency > 0 ? latency : undefined };
  }
}

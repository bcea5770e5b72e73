// One entry of the player's textTracks.

import { make } from "../element.js";

/** How many cues a track keeps. The oldest are removed. */
const MAX_CUES = 100;

/** The end of a cue that is still shown. Not every browser takes Infinity. */
const OPEN = Number.MAX_VALUE;

export class CaptionTrack {
  element;
  #text = "";
  #active = /** @type {VTTCue[]} */ ([]);
  #cues = /** @type {VTTCue[]} */ ([]);

  /** @param {string} id @param {string} label @param {string} language */
  constructor(id, label, language) {
    this.element = make("track", { id, kind: "captions", label, srclang: language });
    // A browser activates cues by the clock of the track's media element, and this one has none that runs.
    Object.defineProperty(this.track, "activeCues", { get: () => (this.track.mode === "disabled" ? null : this.#active) });
  }

  get track() {
    return this.element.track;
  }

  /** Ends the active cue and starts another, if the text has changed. @param {string} text "" = none @param {number} seconds */
  show(text, seconds) {
    if (text === this.#text) return;
    this.#text = text;
    for (const cue of this.#active) cue.endTime = Math.max(seconds, cue.startTime);
    this.#active = text ? [new VTTCue(seconds, OPEN, escapeCueText(text))] : [];
    for (const cue of this.#active) this.track.addCue(cue);
    this.#cues.push(...this.#active);
    for (const old of this.#cues.splice(0, this.#cues.length - MAX_CUES)) old.track?.removeCue(old);
    if (this.track.mode !== "disabled") this.track.dispatchEvent(new Event("cuechange"));
  }
}

/** The text of a VTTCue is markup (WebVTT, section 4.2.2). @param {string} text */
const escapeCueText = (text) => text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;");

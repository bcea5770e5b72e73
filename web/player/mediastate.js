// Derives the properties and events of a media element from what the player is doing. It has no clock: times are given.

import { isError, isPlaying } from "./state.js";

/** @typedef {import("./state.js").State} State */

/** @typedef {object} Snapshot
 * @property {State} state
 * @property {number[]} size of the video
 * @property {[number, number] | null} seekable
 * @property {boolean} complete the recording has an end
 * @property {boolean} seeking the media at the position is still on its way */

export class MediaState {
  state = /** @type {State} */ ("unset");
  /** Seconds since media first came. */
  time = 0;
  duration = NaN;
  /** Set when a seek begins; update clears it. */
  seeking = false;
  #began = /** @type {number | null} */ (null); // when media first came
  #size = "0,0";

  /** Whether media has come. */
  get played() {
    return this.#began !== null;
  }

  /** Another source begins to load. */
  reset() {
    this.#began = null;
    this.time = 0;
    this.duration = NaN;
    this.seeking = false;
  }

  /** Returns the types of the events that are due, in order. @param {number} now in milliseconds @param {Snapshot} snapshot */
  update(now, { state, size, seekable, complete, seeking }) {
    const playing = isPlaying(state), first = playing && !this.played, events = [];
    if (playing) {
      this.#began ??= now;
      this.time = (now - this.#began) / 1000;
    }
    const duration = complete && seekable ? seekable[1] : this.played ? Infinity : NaN;
    if (!Object.is(duration, this.duration)) events.push("durationchange");
    if (first) events.push("loadedmetadata", "loadeddata", "canplay");
    if (String(size) !== this.#size) events.push("resize");
    if (this.seeking && !seeking) events.push("timeupdate", "seeked");
    this.duration = duration;
    this.#size = String(size);
    this.seeking &&= seeking;
    if (state !== this.state) events.push("state", ...this.#entering(state));
    this.state = state;
    if (playing) events.push("timeupdate");
    return events;
  }

  /** The events of a change to another state. @param {State} state */
  #entering(state) {
    if (isPlaying(state)) return ["playing"];
    if (state === "ended") return ["ended"];
    if (isError(state)) return ["error"];
    return isPlaying(this.state) && state !== "paused" && !this.seeking ? ["stalled"] : [];
  }
}

// Derives the properties and events of a media element from what the player is doing. It has no clock: times are given.

import { isBusy, isError, isPlaying } from "./state.js";

/** Seconds behind its position within which a player that plays live still counts as live: pages read the two at different times. */
const LIVE_MARGIN = 1;

/** Codes of MediaError. A video element gives the second for every failure before its first media, a refusal included. */
const MEDIA_ERR_NETWORK = 2, MEDIA_ERR_SRC_NOT_SUPPORTED = 4;

/** @typedef {import("./state.js").State} State */

/** @typedef {object} Snapshot
 * @property {State} state
 * @property {number[]} size of the video
 * @property {[number, number] | null} seekable
 * @property {number | null} position in the recording, in seconds; null = there is none
 * @property {number} ahead seconds of media that have arrived beyond the position
 * @property {boolean} behindLive a recording plays while the broadcast is live
 * @property {boolean} complete the recording has an end
 * @property {boolean} seeking the media at the position is still on its way
 * @property {boolean} [slotted] the player is inside media-chrome */

export class MediaState {
  state = /** @type {State} */ ("unset");
  /** Seconds since media first came. */
  time = 0;
  duration = NaN;
  /** Set when a seek begins; update clears it. */
  seeking = false;
  buffered = /** @type {[number, number] | null} */ (null);
  /** How far a live broadcast can be rewound: 0 or Infinity. NaN = it is not live, or not known yet. */
  targetLiveWindow = NaN;
  /** The time from which playback counts as live; NaN = it is not live, or not known yet. */
  liveEdgeStart = NaN;
  #loaded = ""; // the ranges that the last event progress told of
  #began = /** @type {number | null} */ (null); // when media first came
  #size = "0,0";
  #slotted = false;
  #waiting = false; // media-chrome's spinner is on

  /** Whether media has come. */
  get played() {
    return this.#began !== null;
  }

  get streamType() {
    return Number.isFinite(this.duration) ? "on-demand" : "live";
  }

  /** As a media element's: 0 = nothing, 2 = a still picture, 4 = playing. Inside media-chrome, which takes less than 3 for
   * loading, the end is 4 too. */
  get readyState() {
    if (this.#slotted && this.played && this.state === "ended") return 4;
    return isPlaying(this.state) ? 4 : this.played ? 2 : 0;
  }

  /** The code of a MediaError that comes closest to the state. */
  get errorCode() {
    return this.played && this.state !== "unsupported" ? MEDIA_ERR_NETWORK : MEDIA_ERR_SRC_NOT_SUPPORTED;
  }

  /** Another source begins to load. */
  reset() {
    this.#began = null;
    this.time = 0;
    this.duration = this.targetLiveWindow = this.liveEdgeStart = NaN;
    this.buffered = null;
    this.#loaded = "";
    this.seeking = this.#waiting = false;
  }

  /** Returns the types of the events that are due, in order. @param {number} now in milliseconds @param {Snapshot} snapshot */
  update(now, snapshot) {
    const { state, size, seekable, complete, seeking } = snapshot, { streamType } = this;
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
    if (this.streamType !== streamType) events.push("streamtypechange");
    events.push(...this.#updateRanges(snapshot));
    this.#size = String(size);
    this.seeking &&= seeking;
    this.#slotted = snapshot.slotted ?? false;
    if (state !== this.state) events.push("state", ...this.#entering(state));
    this.#waiting = !playing && state !== "ended" && (this.#waiting || events.includes("waiting"));
    this.state = state;
    if (playing) events.push("timeupdate");
    return events;
  }

  /** Returns the events that are due. @param {Snapshot} snapshot */
  #updateRanges({ seekable, position, ahead, behindLive }) {
    const time = position ?? this.time, live = this.duration === Infinity, events = [];
    const liveWindow = !live ? NaN : seekable ? Infinity : 0;
    if (!Object.is(liveWindow, this.targetLiveWindow)) events.push("targetlivewindowchange");
    this.targetLiveWindow = liveWindow;
    this.liveEdgeStart = !live ? NaN : behindLive && seekable ? seekable[1] : Math.max(time - LIVE_MARGIN, 0);
    this.buffered = ahead > 0 ? [time, time + ahead] : null;
    const loaded = [seekable ?? [], this.buffered ?? []].flat().join();
    if (loaded !== this.#loaded) events.push("progress");
    this.#loaded = loaded;
    return events;
  }

  /** The events of a change to another state. @param {State} state */
  #entering(state) {
    if (isPlaying(state)) return ["playing"];
    // media-chrome reads readyState again only on waiting, playing and emptied.
    if (state === "ended") return this.#slotted && this.#waiting ? ["waiting", "ended"] : ["ended"];
    if (isError(state)) return ["error"];
    const events = this.played && isBusy(state) && !isBusy(this.state) ? ["waiting"] : [];
    if (isPlaying(this.state) && state !== "paused" && !this.seeking) events.push("stalled");
    return events;
  }
}

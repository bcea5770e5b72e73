// Plays a broadcast as HLS in the browser's own video element, where the player can do nothing else.

import { aheadOf } from "../media/ahead.js";

/** Milliseconds for which no relay has to answer until HLS is tried. */
const UNREACHABLE = 3000;

/** Seconds: a shorter live window is not offered for seeking, and a position this close to its end counts as live. */
const WINDOW = 60, NEAR = 10;

/** Milliseconds between two looks for the next run, once a live one has ended. */
const NEXT = 5000;

/** Whether a video element plays HLS. @param {Pick<HTMLVideoElement, "canPlayType">} video */
export const playsHLS = (video) => video.canPlayType("application/vnd.apple.mpegurl") !== "";

/** Whether to give up on Media over QUIC. A relay that refuses the viewer, or is full, is no reason.
 * @param {{ decodes: boolean, state: import("./state.js").State, unreachable: number, rewound: boolean }} facts decodes: the browser
 *   has WebCodecs or Media Source Extensions; unreachable: for how many milliseconds no relay has answered; rewound: a recording
 *   plays, whose position HLS would lose */
export function needsHLS({ decodes, state, unreachable, rewound }) {
  return !decodes || state === "unsupported" || unreachable >= UNREACHABLE && !rewound;
}

export class NativeHLS {
  #video;
  #paused = false;
  #live = false; // the playlist has been
  #probe = document.createElement("video");
  #timer;
  #over = new AbortController();

  /** @param {{ canvas: HTMLCanvasElement, video: HTMLVideoElement }} surfaces @param {string} url of a playlist
   * @param {() => void} changed */
  constructor({ canvas, video }, url, changed) {
    this.#video = video;
    canvas.hidden = true;
    video.hidden = video.disableRemotePlayback = false;
    video.playbackRate = 1;
    for (const type of ["playing", "waiting", "seeked", "ended", "error", "resize"]) video.addEventListener(type, changed, { signal: this.#over.signal });
    video.addEventListener("loadedmetadata", () => { this.#live ||= !this.complete; }, { signal: this.#over.signal });
    video.src = url;
    this.#timer = setInterval(() => this.#lookForNextRun(url), NEXT);
  }

  /** A browser does not load a playlist again that has ended. A second element does, so that the last picture stays meanwhile.
   * @param {string} url */
  #lookForNextRun(url) {
    const video = this.#video, probe = this.#probe;
    if (!this.#live || !video.ended) return;
    probe.onloadedmetadata = () => {
      const begun = probe.duration === Infinity;
      unload(probe);
      if (!begun || !video.ended) return;
      video.src = url;
      this.paused = this.#paused;
    };
    Object.assign(probe, { preload: "metadata", muted: true, src: url });
  }

  /** @returns {import("./state.js").State} */
  get state() {
    const video = this.#video;
    if (video.error) return "unreachable";
    if (this.#paused) return "paused";
    if (video.ended) return "ended";
    if (video.readyState < video.HAVE_FUTURE_DATA) return video.readyState === video.HAVE_NOTHING ? "connecting" : "buffering";
    if (video.paused) return "paused"; // the browser wants a click
    return this.complete || this.behindLive ? "replay" : "live";
  }

  /** @returns {[number, number]} */
  get size() { return [this.#video.videoWidth, this.#video.videoHeight]; }
  get frames() { return this.#video.getVideoPlaybackQuality?.().totalVideoFrames ?? 0; }
  get dropped() { return this.#video.getVideoPlaybackQuality?.().droppedVideoFrames ?? 0; }
  get audible() { return !this.#video.muted; }
  get currentTime() { return this.#video.currentTime; }
  get seeking() { return this.#video.seeking; }
  get complete() { return Number.isFinite(this.#video.duration); }
  get behindLive() { return !this.complete && this.currentTime < (this.seekable?.[1] ?? 0) - NEAR; }

  /** @returns {[number, number] | null} */
  get seekable() {
    const { seekable } = this.#video;
    if (seekable.length === 0) return null;
    const start = seekable.start(0), end = seekable.end(seekable.length - 1);
    return Number.isFinite(end) && (this.complete || end - start >= WINDOW) ? [start, end] : null;
  }

  /** Seconds of media that have arrived beyond the position. */
  get ahead() { return aheadOf(this.#video); }

  /** @param {number} volume */
  set volume(volume) {
    this.#video.volume = volume;
    this.#video.muted = volume === 0;
  }

  /** @param {boolean} paused */
  set paused(paused) {
    const video = this.#video;
    this.#paused = paused;
    if (paused) {
      video.pause();
      return;
    }
    video.play().catch(({ name }) => {
      if (name !== "NotAllowedError" || video.muted || this.#paused) return;
      video.muted = true; // browsers want a click before sound
      this.paused = false;
    });
  }

  /** The browser loads what it needs. */
  prepare() {}

  /** Returns whether it seeks. @param {number} seconds */
  seek(seconds) {
    if (!this.seekable) return false;
    this.#video.currentTime = seconds;
    this.paused = this.#paused; // it stops at the end
    return true;
  }

  seekToLive() {
    return this.behindLive && this.seek(this.seekable?.[1] ?? 0);
  }

  close() {
    this.#over.abort();
    clearInterval(this.#timer);
    unload(this.#probe);
    unload(this.#video);
  }
}

/** @param {HTMLVideoElement} video */
function unload(video) {
  video.removeAttribute("src");
  video.load();
}

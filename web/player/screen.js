// Decodes a broadcast onto the player's canvas by WebCodecs, or into its video element by Media Source Extensions.

import { EmbeddedCaptions } from "../captions/embedded.js";
import { clock } from "../chooser/clock.js";
import * as buffers from "../media/buffers.js";
import * as codecs from "../media/codecs.js";
import { Film } from "../media/film.js";
import { Meter } from "../meter.js";
import { Rewind } from "./rewind.js";

/** Milliseconds between two looks at a recording. */
const TICK = 50;

/** Milliseconds by which an engine can lead the clock of a recording, and trail it: a video element waits at a gap. */
const LEAD = 1500, TRAIL = 10_000;

/** Whether the browser can decode what relays send. */
export const decodes = codecs.works || buffers.works;

export class Screen {
  /** Pictures that were shown. */
  frames = 0;
  /** Why the browser cannot play a kind; "" = it can. */
  failures = { video: "", audio: "" };
  captions = new EmbeddedCaptions();
  /** Is called for each frame of video that has captions. */
  captioned = () => {};
  /** Is called for each frame that goes on screen, with its timestamp in milliseconds. */
  presented = /** @type {(pts: number) => void} */ (() => {});
  film;
  rewind;
  #canvas;
  #video;
  #changed;
  /** @type {import("../media/film.js").Engine} */
  #engine;
  #meter = new Meter();
  #decodable = codecs.works; // by WebCodecs
  #volume = 1;
  #pts = NaN; // of the last picture
  #shownAt = 0; // in milliseconds since 1970
  #over = new AbortController();

  /** @param {{ canvas: HTMLCanvasElement, video: HTMLVideoElement }} surfaces @param {() => void} changed
   * @param {string} [run] the recording to play in place of the live broadcast */
  constructor({ canvas, video }, changed, run = "") {
    this.#canvas = canvas;
    this.#video = video;
    this.#changed = changed;
    canvas.getContext("2d")?.clearRect(0, 0, canvas.width, canvas.height);
    this.#engine = this.#open(this.#decodable);
    this.film = new Film(this.#engine);
    this.film.addEventListener("came", (event) => this.#meter.came(performance.now(), /** @type {CustomEvent} */ (event).detail));
    this.film.addEventListener("failed", (event) => {
      const { kind, codec, reason } = /** @type {CustomEvent<{ kind: "video" | "audio", codec: string, reason?: string }>} */ (event).detail;
      if (!reason) return this.#failed(kind, codec);
      this.failures[kind] = reason; // another engine would not help
      this.#changed();
    });
    this.film.addEventListener("begin", (event) => { this.failures[/** @type {CustomEvent<"video" | "audio">} */ (event).detail] = ""; });
    this.film.addEventListener("end", () => {
      this.failures = { video: "", audio: "" };
      changed();
    });
    this.rewind = new Rewind(this.film, this.#engine, {
      run, changed, clock: { now: () => performance.now(), sleep: clock.sleep }, quality: this.film.quality, audioTrack: () => this.film.audioTrack,
      came: (bytes) => this.#meter.came(performance.now(), bytes), failed: ({ kind, codec }) => this.#failed(kind, codec),
    });
    this.film.addEventListener("session", (event) => {
      const { broadcast, ...connection } = /** @type {CustomEvent} */ (event).detail;
      this.rewind.watch(connection, broadcast);
    });
    const timer = setInterval(() => this.rewind.tick(), TICK);
    this.#over.signal.addEventListener("abort", () => clearInterval(timer));
  }

  /** The qualities of what plays, the best first, and the index of the one that is on. */
  get qualities() {
    return this.rewind.playback?.choices("video") ?? this.film.qualities;
  }

  /** The same for its audio tracks. */
  get audioTracks() {
    return this.rewind.playback?.choices("audio") ?? this.film.audioTracks;
  }

  /** Whether anything plays. */
  get flows() {
    return this.rewind.playback?.running ?? this.film.flows;
  }

  /** How far playback has come, live or in a recording. @returns {import("./playhead.js").Progress} */
  get progress() {
    const { playback } = this.rewind, video = !document.hidden && !this.failures.video && this.qualities.now >= 0;
    if (!playback) return { position: this.film.position, limit: this.film.edge ?? Infinity, video };
    const played = this.#engine.position ?? Infinity, { position } = playback;
    return { position: played < position + LEAD && played > position - TRAIL ? played : position, limit: Infinity, video };
  }

  /** The timestamp of the frame on screen or, without video, of the audio, in milliseconds; null: there is none. */
  get mediaTime() {
    const { position, limit, video } = this.progress;
    if (!video && position !== null) return Math.min(position, limit);
    return this.frames > 0 ? this.#pts : null;
  }

  /** Milliseconds from the source to the screen; null: unknown. */
  get latency() {
    const taken = this.frames > 0 && !this.rewind.playback ? this.film.taken(this.#pts) : null;
    return taken === null ? null : this.#shownAt - taken;
  }

  get behind() {
    return this.#engine.behind;
  }

  /** Frames that the device has failed to show. Another engine counts anew. */
  get dropped() {
    return this.#engine.dropped;
  }

  /** Milliseconds of video that are here and could be on the screen. */
  get overdue() {
    return this.#engine.overdue;
  }

  /** Bits a second. */
  get bitrate() {
    return this.#meter.bitrate(performance.now());
  }

  /** The size of the picture; zeros before the first. @returns {[number, number]} */
  get size() {
    if (this.frames === 0) return [0, 0];
    return this.#canvas.hidden ? [this.#video.videoWidth, this.#video.videoHeight] : [this.#canvas.width, this.#canvas.height];
  }

  /** Whether the browser lets the page play sound. */
  get audible() {
    return this.#engine.audible;
  }

  /** @param {number} volume 0 to 1 */
  set volume(volume) {
    this.#engine.volume = this.#volume = volume;
  }

  /** Whether the video element could play the video, which takes CMAF. It would get no frame during a live pause, or with
   * audio alone. */
  get fitsVideoElement() {
    const { list, now } = this.qualities, getsFrame = now >= 0 || this.film.quality.hidden || !this.usesWebCodecs;
    return buffers.works && getsFrame && (list[now] ?? list[0])?.container === "cmaf" && !this.failures.video;
  }

  /** Whether it plays on the canvas and through Web Audio. */
  get usesWebCodecs() {
    return this.#engine instanceof codecs.Codecs;
  }

  /** Whether the engine has paused the video element to wait for media. */
  get waiting() {
    return this.#engine instanceof buffers.Buffers && this.#engine.waiting;
  }

  useVideoElement() {
    this.#use(false);
  }

  useBestEngine() {
    this.#use(this.#decodable);
  }

  close() {
    this.#over.abort();
    this.rewind.close();
    this.film.close();
  }

  /** @param {boolean} byCodecs */
  #open(byCodecs) {
    const canvas = this.#canvas, video = this.#video, { captions } = this;
    const shown = (/** @type {number} */ pts) => {
      captions.shown(pts);
      if (captions.channels.size > 0) this.captioned();
      if (pts === this.#pts) return;
      this.#pts = pts;
      this.#shownAt = performance.timeOrigin + performance.now();
      if (byCodecs || video.videoWidth > 0 && !video.error) this.failures.video = ""; // a decoder has recovered
      if (++this.frames === 1) this.#changed();
      this.presented(pts);
    };
    const failed = (/** @type {Error} */ err) => this.#failed("video", err.message);
    canvas.hidden = !byCodecs;
    video.hidden = byCodecs;
    const engine = byCodecs ? new codecs.Codecs({ canvas, shown, failed, captions, sounds: this.#changed }) : new buffers.Buffers({ video, shown, failed, captions });
    engine.volume = this.#volume;
    return engine;
  }

  /** Changes the engine. The session stays. @param {boolean} byCodecs */
  #use(byCodecs) {
    if (byCodecs === this.#engine instanceof codecs.Codecs || this.#over.signal.aborted) return;
    this.#engine.close();
    this.rewind.engine = this.film.engine = this.#engine = this.#open(byCodecs);
  }

  /** @param {"video" | "audio"} kind @param {string} reason */
  #failed(kind, reason) {
    const { list, now } = kind === "video" ? this.qualities : this.audioTracks;
    if (this.#engine instanceof codecs.Codecs && buffers.works && list[now] && buffers.playable(list[now])) { // the browser's own player knows more
      this.#decodable = false;
      this.#use(false);
    } else {
      this.failures[kind] = reason;
    }
    this.#changed();
  }
}

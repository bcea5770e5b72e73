// Plays by WebCodecs: pictures on a canvas, sound in a worklet, both by one clock.

import { Pace } from "./pace.js";
import { Picture } from "./picture.js";
import { samplesOf } from "./samples.js";
import { Sound } from "./sound.js";
import { Unshown } from "./unshown.js";

/** Whether the browser has what it takes. Over plain HTTP it has not. */
export const works = "VideoDecoder" in globalThis && "AudioDecoder" in globalThis && "AudioWorkletNode" in globalThis;

export class Codecs {
  #pace = new Pace();
  #unshown = new Unshown();
  #picture;
  #sound;
  #captions;
  #timer;
  #clock = /** @type {import("./playback.js").PlaybackClock | null} */ (null); // null: it plays live
  /** Sound plays on without pictures. */
  needsVideo = false;

  /** @param {{ canvas: HTMLCanvasElement, shown: (pts: number) => void, sounds: (allowed: boolean) => void, failed: (err: Error) => void,
   *   captions?: import("../captions/embedded.js").EmbeddedCaptions }} screen */
  constructor({ canvas, shown, sounds, failed, captions }) {
    this.#captions = captions;
    const decoded = (/** @type {string} */ kind) => (/** @type {number} */ pts) => this.#pace.decoded(performance.now(), pts, kind);
    this.#sound = new Sound(sounds, decoded("sound"));
    const drawn = (/** @type {number} */ pts) => {
      this.#unshown.shown(performance.now(), pts, this.position ?? pts);
      shown(pts);
    };
    this.#picture = new Picture(canvas, () => this.position, drawn, failed, decoded("picture"));
    this.#timer = setInterval(() => this.steer(), 100);
  }

  /** The timestamp that belongs to now. */
  get #wanted() {
    return this.#clock ? this.#clock.position : this.#pace.position(performance.now());
  }

  /** Forgets what it has, and plays by a clock from now on; null: live. @param {import("./playback.js").PlaybackClock | null} clock */
  follow(clock) {
    this.#clock = clock;
    this.#picture.clear(clock !== null);
    this.restart();
    this.steer();
  }

  /** Whether it has reached the position of its clock, which waits for that after a seek. A hidden page draws nothing. */
  get settled() {
    return !this.#picture.seeking || document.hidden;
  }

  /** Keeps the sound at the position. Call it when the clock starts or stops. */
  steer() {
    const wanted = this.#wanted;
    if (wanted !== null) this.#sound.follow(wanted, this.#clock?.running === false);
  }

  /** The timestamp that is on, in milliseconds; null: nothing is. Pictures keep to the sound, which cannot jump unheard. */
  get position() {
    const live = this.#wanted, heard = this.#clock?.running === false ? null : this.#sound.position;
    return live !== null && heard !== null && Math.abs(heard - live) < 500 ? heard : live;
  }

  /** How far behind the newest frame we play, in milliseconds. */
  get behind() {
    return this.#clock ? 0 : this.#pace.target(performance.now());
  }

  /** Frames that came in time and were not shown. */
  get dropped() {
    return this.#unshown.dropped;
  }

  /** How much video is here and should have been shown, in milliseconds. */
  get overdue() {
    return this.#unshown.overdue(this.position);
  }

  /** Whether the page may sound. */
  get audible() {
    return this.#sound.allowed;
  }

  /** @param {number} volume 0 to 1 */
  set volume(volume) {
    this.#sound.volume = volume;
  }

  /** @param {boolean} paused the last picture stays */
  set paused(paused) {
    if (paused) this.restart();
  }

  /** @param {number} buffer the least delay, in milliseconds @param {number} reserve a delay to build up gently */
  cushion(buffer, reserve) {
    Object.assign(this.#pace, { buffer, reserve });
  }

  /** Pictures and sound come and go independently. @param {import("./catalog.js").Rendition[]} _renditions */
  expect(_renditions) {
    return false;
  }

  /** @param {import("./catalog.js").Rendition} rendition */
  async begin(rendition) {
    this.#pace.hold = Math.max(this.#pace.hold, rendition.hold);
    await (rendition.kind === "video" ? this.#picture : this.#sound).begin(rendition);
  }

  /** Takes a frame as it comes, to learn of the way. @param {import("./catalog.js").Rendition} rendition @param {Uint8Array} payload
   * @param {boolean} first @param {unknown} way the subscription that brought it */
  open(rendition, payload, first, way) {
    const samples = samplesOf(rendition, payload, first);
    if (samples.length === 0 || this.#clock) return samples;
    if (this.#pace.came(performance.now(), samples[0].pts / 1000, way, rendition.kind === "audio")) this.steer(); // before the decoder drops it as late
    return samples;
  }

  /** Whether samples have to be shown by now. @param {import("./samples.js").Sample[]} samples */
  due([sample]) {
    const { position } = this;
    return sample !== undefined && position !== null && sample.pts / 1000 <= position;
  }

  /** Takes frames in order. @param {import("./catalog.js").Rendition} rendition @param {import("./samples.js").Sample[]} samples */
  put(rendition, samples) {
    this.#captions?.put(rendition, samples);
    for (const sample of samples) {
      if (rendition.kind === "video") this.#unshown.put(performance.now(), sample.pts / 1000, this.position);
      if (rendition.kind === "video") this.#picture.put(rendition, sample);
      else this.#sound.put(sample);
    }
  }

  /** No frame follows for now, so a seek has to show the last one. @param {import("./catalog.js").Rendition} rendition */
  rest(rendition) {
    if (rendition.kind === "video") this.#picture.endSeek();
  }

  /** Whether a rendition that is to be replaced is still shown. @param {import("./catalog.js").Rendition} rendition */
  needs(rendition) {
    return this.#picture.plays(rendition);
  }

  /** Stops waiting for what a subscription brought. @param {unknown} way */
  forget(way) {
    this.#pace.drop(way);
  }

  /** Another publisher. */
  restart() {
    this.#captions?.interrupt();
    this.#pace.restart();
    this.#unshown.clear();
    this.#sound.clear();
  }

  close() {
    clearInterval(this.#timer);
    this.#picture.close();
    this.#sound.close();
  }
}

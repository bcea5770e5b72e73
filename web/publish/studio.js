// Publishes what a camera or a screen and a microphone bring. The clock of the sound is that of the broadcast: sound cannot
// skip unheard, pictures can.

import { AudioClock } from "./audioclock.js";
import { Anchor } from "./clocks.js";
import { Pictures, Sound } from "./encoders.js";
import { Packager } from "./packager.js";
import { release as releaseDevices } from "./source.js";

/** Milliseconds: how long sound may take to begin, how often the time is checked, and after how long without a new picture (a
 * screen on which nothing moves) the last is sent again. */
const PATIENCE = 1000, CHECK = 2000, STILL = 500;

export class Studio {
  /** Is called a few times a second at least. */
  ticked = () => {};
  #stream;
  #video;
  #gain = /** @type {GainNode | null} */ (null);
  #sound = /** @type {Sound | null} */ (null);
  #pictures;
  #packager;
  #heard = new AudioClock(); // from the sound's clock to ours
  #seen = new Anchor(); // from the camera's clock to ours
  #zero = performance.now() * 1000; // of the broadcast where there is no sound, in microseconds
  #last = /** @type {VideoFrame | null} */ (null);
  #came = 0; // when, in milliseconds
  #checked = 0;
  #formats = /** @type {import("./mp4.js").Format[]} */ ([]);
  #muted = false;
  #over = new AbortController();

  /** @param {MediaStream} stream @param {HTMLVideoElement} video that shows it
   * @param {import("../broadcast.js").Broadcast} broadcast @param {(err: Error) => void} failed
   * @param {string} [lang] of the sound, as in BCP 47 */
  constructor(stream, video, broadcast, failed, lang) {
    this.#stream = stream;
    this.#video = video;
    this.#packager = new Packager(broadcast, Date.now(), lang);
    this.#pictures = new Pictures({ begin: (format) => this.#begin(format), put: (chunk) => this.#packager.picture(chunk), failed });
    this.#run(failed).catch(failed);
  }

  /** Pictures that were encoded, and those that were left out. */
  get stats() {
    return { pictures: this.#pictures.encoded, dropped: this.#pictures.dropped, sound: this.#sound !== null };
  }

  /** The timestamp that a frame captured now gets, in milliseconds; null before the first frame and after the end. */
  get mediaTime() {
    if (this.#pictures.encoded === 0 || this.#over.signal.aborted) return null;
    return Math.max(0, performance.now() - this.#offset / 1000);
  }

  /** Adds a track, and lists it in the catalogs. Returns nothing after the end.
   * @param {import("../media/records.js").ListedTrack} listed @param {{ timescale: number, priority: number }} info */
  addDataTrack(listed, info) {
    return this.#over.signal.aborted ? undefined : this.#packager.addDataTrack(listed, info);
  }

  /** @param {string} name @param {typeof import("./datawriters.js").TRACK_INFO} info */
  addUnlistedTrack(name, info) {
    return this.#over.signal.aborted ? undefined : this.#packager.addUnlistedTrack(name, info);
  }

  /** Silence instead of sound: the track goes on. @param {boolean} muted */
  set muted(muted) {
    this.#muted = muted;
    if (this.#gain) this.#gain.gain.value = muted ? 0 : 1;
  }

  /** @param {(err: Error) => void} failed */
  async #run(failed) {
    if (this.#stream.getAudioTracks().length > 0) await this.#listen(failed);
    const timer = setInterval(() => this.#tick(), STILL / 2);
    this.#atEnd(() => clearInterval(timer));
    const [track] = this.#stream.getVideoTracks();
    if ("MediaStreamTrackProcessor" in globalThis) await this.#read(track);
    else this.#watch();
  }

  /** @param {() => void} release */
  #atEnd(release) {
    if (this.#over.signal.aborted) release();
    else this.#over.signal.addEventListener("abort", release);
  }

  /** From the time of the broadcast to ours, in microseconds. */
  get #offset() {
    return this.#sound ? this.#heard.offset : this.#zero;
  }

  /** Catalogs come once all tracks are known. @param {import("./mp4.js").Format} format */
  #begin(format) {
    this.#packager.correct(this.#wall);
    this.#packager.begin(...this.#formats.splice(0), format);
  }

  /** Follows the sound, once there is some. @param {(err: Error) => void} failed */
  async #listen(failed) {
    const tracks = this.#stream.getAudioTracks().map((track) => new MediaStream([track]));
    let context = new AudioContext({ sampleRate: 48_000 }), sources;
    try {
      sources = tracks.map((track) => context.createMediaStreamSource(track));
    } catch { // Firefox takes no microphone of another rate
      context.close();
      context = new AudioContext();
      sources = tracks.map((track) => context.createMediaStreamSource(track));
    }
    this.#atEnd(() => context.close());
    await context.audioWorklet.addModule(new URL("./microphone.js", import.meta.url));
    const node = new AudioWorkletNode(context, "moqmesh-microphone", { channelCount: 2, channelCountMode: "explicit" });
    this.#gain = context.createGain();
    this.muted = this.#muted;
    for (const source of sources) source.connect(this.#gain);
    this.#gain.connect(node).connect(context.destination); // silence: it only runs what is connected
    context.resume();
    const begun = new Promise((begin) => {
      node.port.onmessage = ({ data }) => {
        this.#heard.arrived(data.time + 20_000, performance.now() * 1000); // its last sample has just come
        this.#sound?.put(data);
        this.#tick(); // timers of hidden pages are slow
        begin(true);
      };
    });
    if (!await Promise.race([begun, new Promise((late) => { setTimeout(late, PATIENCE, false); })])) return;
    // Lost time is added after the encoder, which may count samples and ignore a step in their timestamps.
    const put = (/** @type {import("./packager.js").Chunk} */ chunk) => this.#packager.sound({ ...chunk, time: chunk.time + this.#heard.lost });
    this.#sound = new Sound(context.sampleRate, { begin: (format) => this.#formats.push(format), put, failed });
  }

  /** @param {MediaStreamVideoTrack} track */
  async #read(track) {
    // @ts-ignore: only Chromium has it in windows
    const reader = new MediaStreamTrackProcessor({ track }).readable.getReader();
    this.#atEnd(() => reader.cancel().catch(() => {}));
    for (;;) {
      const { value, done } = await reader.read();
      if (done) return;
      this.#picture(value, this.#seen.place(value.timestamp, performance.now() * 1000));
    }
  }

  /** Takes what the page shows of the camera, where it has no other way. It goes through a canvas, because the encoder of
   * WebKitGTK 2.50 fails on frames that are made from a video element. */
  #watch(canvas = document.createElement("canvas")) {
    this.#video.requestVideoFrameCallback((now, { captureTime = now }) => {
      if (this.#over.signal.aborted) return;
      this.#watch(canvas);
      const { videoWidth: width, videoHeight: height } = this.#video;
      if (width === 0) return;
      if (canvas.width !== width || canvas.height !== height) Object.assign(canvas, { width, height });
      canvas.getContext("2d", { alpha: false })?.drawImage(this.#video, 0, 0);
      this.#picture(new VideoFrame(canvas, { timestamp: 0 }), captureTime * 1000);
    });
  }

  /** @param {VideoFrame} frame @param {number} taken by our clock, in microseconds */
  #picture(frame, taken) {
    this.#last?.close();
    this.#last = frame;
    this.#came = performance.now();
    this.#pictures.put(new VideoFrame(frame, { timestamp: Math.max(0, Math.round(taken - this.#offset)) }));
  }

  #tick() {
    const now = performance.now();
    if (this.#last && now - this.#came > STILL) this.#picture(this.#last.clone(), now * 1000);
    this.ticked();
    if (now - this.#checked < CHECK) return;
    this.#checked = now;
    if (this.#pictures.encoded > 0) this.#packager.correct(this.#wall);
  }

  /** The time of timestamp 0, in milliseconds since 1970. */
  get #wall() {
    return Date.now() - performance.now() + this.#offset / 1000;
  }

  /** Ends it, and lets go of the devices. */
  close() {
    if (this.#over.signal.aborted) return;
    this.#over.abort();
    releaseDevices(this.#stream);
    this.#pictures.close();
    this.#sound?.close();
    this.#last?.close();
    this.#last = null;
    this.#packager.close();
  }
}

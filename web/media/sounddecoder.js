// Decodes sound for the speaker. It runs in a worker or in the page.

import { downmix } from "./downmix.js";
import { Stopwatch } from "./pace.js";

/** Packets that wait, and those that the decoder has at a time; of 20 ms and more. */
const MOST = 300, AHEAD = 4;

/** Microseconds by which the time of a packet may differ from the end of the one before; more is a gap. */
const SEAM = 10_000;

/** Milliseconds that a packet may be late: the player may be about to wait a little for it. */
const CLOSE = 100;

export class SoundDecoder {
  #speaker;
  #ready;
  #closed = false;
  #decoder = /** @type {AudioDecoder | null} */ (null);
  #config = /** @type {AudioDecoderConfig | null} */ (null);
  #coded = /** @type {import("./samples.js").Sample[]} */ ([]);
  #stopwatch = new Stopwatch();
  #lasts = /** @type {number | null} */ (null); // a packet, in microseconds
  #run = /** @type {{ from: number, packets: number } | null} */ (null); // the decoder puts the next so many packets after a timestamp
  #live = /** @type {{ position: number, at: number } | null} */ (null); // which timestamp belongs to when

  /** @param {MessagePort} speaker takes what is decoded
   * @param {(pts: number) => void} ready is told of sound that is decoded, in milliseconds: a decoder keeps some back */
  constructor(speaker, ready) {
    this.#speaker = speaker;
    this.#ready = ready;
  }

  /** @param {AudioDecoderConfig} config */
  begin(config) {
    this.#speaker.postMessage({ clear: true });
    this.#config = config;
    this.#restart();
  }

  #restart() {
    this.#stop();
    this.#decoder = new AudioDecoder({
      output: (data) => {
        this.#stopwatch.stop(performance.now(), data.timestamp);
        this.#play(data);
        this.#decode();
      },
      error: (err) => {
        console.warn("sound:", err);
        setTimeout(() => { if (!this.#closed) this.#restart(); }, 100);
      },
    });
    this.#decoder.configure(this.#config);
    this.#lasts = this.#run = null;
    this.#stopwatch.reset();
  }

  /** Another publisher: what waits belongs to the one before. */
  clear() {
    this.#coded = [];
    this.#live = null;
    this.#speaker.postMessage({ clear: true });
  }

  /** @param {import("./samples.js").Sample} sample */
  put(sample) {
    if (this.#coded.push(sample) > MOST) this.#coded.shift();
    this.#decode();
  }

  /** Gives the decoder what is not over yet: where it is slow, a gap is less bad than to fall behind. An idle
   * decoder is not judged by how long it took before: that may have been a stall, and only another packet can show it. */
  #decode() {
    const live = this.#live && this.#live.position + performance.now() - this.#live.at;
    while (this.#coded.length > 0 && this.#decoder?.state === "configured" && this.#decoder.decodeQueueSize < AHEAD) {
      const { pts, data } = this.#coded.shift();
      const takes = this.#decoder.decodeQueueSize > 0 ? this.#stopwatch.takes : 0;
      if (live !== null && pts / 1000 < live + takes - CLOSE) {
        this.#ready(pts / 1000 - takes); // so late would it be
        continue;
      }
      this.#join(pts);
      this.#stopwatch.start(performance.now(), pts);
      this.#decoder.decode(new EncodedAudioChunk({ type: "key", timestamp: pts, data }));
    }
  }

  /** Has the decoder begin anew where a packet does not follow the one before: Chromium counts on from the first packet after a
   * flush, whatever the others say. A gap before the first output is found with the first packet after that.
   * @param {number} pts in microseconds */
  #join(pts) {
    if (this.#run && this.#lasts !== null) {
      const due = this.#run.from + this.#run.packets * this.#lasts;
      this.#run = Math.abs(pts - due) > SEAM ? null : { from: due, packets: 0 };
      if (!this.#run) {
        this.#decoder.flush().catch(() => {});
        this.#stopwatch.reset(); // a packet that the decoder has kept back would measure the gap
      }
    }
    this.#run ??= { from: pts, packets: 0 };
    this.#run.packets++;
  }

  /** @param {AudioData} data */
  #play(data) {
    const channels = downmix(Array.from({ length: data.numberOfChannels }, (_, planeIndex) => {
      const plane = new Float32Array(data.numberOfFrames);
      data.copyTo(plane, { planeIndex, format: "f32-planar" });
      return plane;
    }));
    this.#speaker.postMessage({ pts: data.timestamp, rate: data.sampleRate, channels }, channels.map((c) => c.buffer));
    this.#ready(data.timestamp / 1000);
    this.#lasts = (data.numberOfFrames * 1e6) / data.sampleRate; // its duration is rounded
    data.close();
  }

  /** Tells which timestamp belongs to now. @param {number} position in milliseconds */
  follow(position) {
    this.#live = { position, at: performance.now() };
  }

  #stop() {
    if (this.#decoder && this.#decoder.state !== "closed") this.#decoder.close();
  }

  close() {
    this.#closed = true;
    this.#stop();
    this.#speaker.close();
  }
}

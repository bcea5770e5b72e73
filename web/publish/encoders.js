// Encodes pictures as H.264 and sound as Opus, with WebCodecs.

import { repaired } from "./avcc.js";

/** Whether the browser has what it takes. Over plain HTTP it has not. */
export const works = "VideoEncoder" in globalThis && "AudioEncoder" in globalThis;

/** Microseconds between key frames. */
const KEY = 2e6;

/** Pictures that may wait for the encoder. */
const MOST = 2;

/** Pictures a second that are expected, and bits for each of their pixels. */
const RATE = 30, DEPTH = 0.1;

const MAX_BITRATE = 6e6;

/** Levels of H.264 with the blocks of 16 by 16 pixels that a picture may have (ITU-T H.264, table A-1). At 30 pictures a second
 * their limits by the second hold as well. */
const LEVELS = /** @type {[number, string][]} */ ([[1350, "1e"], [3600, "1f"], [8192, "28"], [36864, "33"]]);

/** @typedef {import("./packager.js").Chunk} Chunk */
/** @typedef {{ begin: (format: import("./mp4.js").Format) => void, put: (chunk: Chunk) => void, failed: (err: Error) => void }} Out */

export class Pictures {
  /** Those that were left out because the encoder was behind. */
  dropped = 0;
  encoded = 0;
  #out;
  #encoder = /** @type {VideoEncoder | null} */ (null);
  #size = "";
  #keyed = -Infinity;

  /** @param {Out} out */
  constructor(out) {
    this.#out = out;
  }

  /** Takes a picture over. @param {VideoFrame} frame with a timestamp of our time */
  put(frame) {
    const size = `${frame.displayWidth}x${frame.displayHeight}`;
    if (size !== this.#size) this.#configure(frame.displayWidth, frame.displayHeight, size);
    if (this.#encoder?.state !== "configured" || this.#encoder.encodeQueueSize > MOST) {
      this.dropped++;
    } else {
      const keyFrame = frame.timestamp - this.#keyed >= KEY;
      if (keyFrame) this.#keyed = frame.timestamp;
      this.#encoder.encode(frame, { keyFrame });
    }
    frame.close();
  }

  /** Sets up an encoder for pictures of another size. @param {number} width @param {number} height @param {string} size */
  async #configure(width, height, size) {
    this.#size = size;
    this.#close();
    const config = await choose(width & ~1, height & ~1); // H.264 has even sizes
    if (this.#size !== size) return; // it has changed again, or is over
    if (!config) return this.#out.failed(new Error("this browser does not encode H.264"));
    this.#keyed = -Infinity;
    this.#encoder = new VideoEncoder({
      output: (chunk, info) => this.#take(chunk, info, config),
      error: (err) => { if (this.#size === size) this.#out.failed(err); },
    });
    this.#encoder.configure(config);
  }

  /** @param {EncodedVideoChunk} chunk @param {EncodedVideoChunkMetadata} info @param {VideoEncoderConfig} config */
  #take(chunk, info, { width, height, bitrate }) {
    const { description } = info?.decoderConfig ?? {};
    if (description) {
      const avcC = repaired(bytesOf(description)), codec = `avc1.${[...avcC.subarray(1, 4)].map((b) => b.toString(16).padStart(2, "0")).join("")}`;
      this.#out.begin({ kind: "video", codec, timescale: 90_000, description: avcC, width, height, bitrate, framerate: RATE });
    }
    this.encoded++;
    this.#out.put(chunkOf(chunk));
  }

  #close() {
    if (this.#encoder && this.#encoder.state !== "closed") this.#encoder.close();
    this.#encoder = null;
  }

  close() {
    this.#size = "";
    this.#close();
  }
}

/** The first configuration that the browser takes. @param {number} width @param {number} height @returns {Promise<VideoEncoderConfig | null>} */
async function choose(width, height) {
  const blocks = Math.ceil(width / 16) * Math.ceil(height / 16), level = LEVELS.find(([most]) => blocks <= most)?.[1] ?? "33";
  for (const profile of ["42e0", "4200", "4d00", "6400"]) {
    const config = /** @type {VideoEncoderConfig} */ ({
      codec: `avc1.${profile}${level}`, avc: { format: "avc" }, width, height, framerate: RATE, latencyMode: "realtime",
      bitrate: Math.min(Math.round(width * height * RATE * DEPTH), MAX_BITRATE),
    });
    const { supported } = await VideoEncoder.isConfigSupported(config).catch(() => ({ supported: false }));
    if (supported) return config;
  }
  return null;
}

/** Opus counts in samples of this rate, whatever the source has (RFC 7845, section 5.1). */
const OPUS = 48_000;

export class Sound {
  #encoder;
  #rate;

  /** @param {number} rate of the source, samples a second @param {Out} out */
  constructor(rate, out) {
    this.#rate = rate;
    this.#encoder = new AudioEncoder({ output: (chunk) => out.put(chunkOf(chunk)), error: (err) => out.failed(err) });
    this.#encoder.configure({ codec: "opus", sampleRate: rate, numberOfChannels: 2, bitrate: 96_000 });
    out.begin({ kind: "audio", codec: "opus", timescale: OPUS, sampleRate: OPUS, channels: 2 });
  }

  /** @param {{ time: number, samples: Float32Array<ArrayBuffer> }} block from microphone.js */
  put({ time, samples }) {
    if (this.#encoder.state !== "configured") return;
    const data = new AudioData({ format: "f32-planar", sampleRate: this.#rate, numberOfChannels: 2, numberOfFrames: samples.length / 2, timestamp: time, data: samples });
    this.#encoder.encode(data);
    data.close();
  }

  close() {
    if (this.#encoder.state !== "closed") this.#encoder.close();
  }
}

/** @param {EncodedVideoChunk | EncodedAudioChunk} chunk @returns {Chunk} */
function chunkOf(chunk) {
  const data = new Uint8Array(chunk.byteLength);
  chunk.copyTo(data);
  return { time: chunk.timestamp, key: chunk.type === "key", data };
}

/** @param {AllowSharedBufferSource} source */
function bytesOf(source) {
  return ArrayBuffer.isView(source) ? new Uint8Array(source.buffer, source.byteOffset, source.byteLength).slice() : new Uint8Array(source).slice();
}

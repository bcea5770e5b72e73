// Decodes pictures and shows each on a canvas when its time has come.

import { Backlog } from "./backlog.js";
import { Stopwatch } from "./pace.js";
import { withRecoveryPoint } from "./recovery.js";

/** Milliseconds by which pictures are ready before they are shown: a decoder stops when more than a few are kept. */
const EARLY = 150;

/** Errors of a decoder, one after the other, until it is given up. */
const PATIENCE = 3;

/** One quality of the picture, or what replaces it.
 * @typedef {{ rendition: import("./catalog.js").Rendition, config: VideoDecoderConfig, backlog: Backlog, newest: number }} Stream */

export class Picture {
  #canvas;
  #context;
  #position;
  #shown;
  #failed;
  #decoded;
  #stopwatch = new Stopwatch();
  #decoder = /** @type {VideoDecoder | null} */ (null);
  #config = /** @type {VideoDecoderConfig | null} */ (null); // of the decoder
  #now = /** @type {Stream | null} */ (null);
  #next = /** @type {Stream | null} */ (null); // takes over when it has reached what is shown
  #ready = /** @type {VideoFrame[]} */ ([]);
  #sought = /** @type {{ pts: number, known: boolean } | null} */ (null); // the picture to show first; known: no later one belongs there
  #errors = 0;
  #timer = 0;

  /** @param {HTMLCanvasElement} canvas @param {() => number | null} position the timestamp that is on, in milliseconds
   * @param {(pts: number) => void} shown is told of each picture on the canvas
   * @param {(err: Error) => void} failed is told when no decoder takes the pictures
   * @param {(pts: number) => void} decoded is told now and then of one that is ready and was not late before */
  constructor(canvas, position, shown, failed, decoded) {
    this.#canvas = canvas;
    this.#context = canvas.getContext("2d");
    this.#position = position;
    this.#shown = shown;
    this.#failed = failed;
    this.#decoded = decoded;
    this.#timer = requestAnimationFrame(() => this.#tick());
  }

  /** Prepares for a rendition. What is on goes on until that has caught up. @param {import("./catalog.js").Rendition} rendition */
  async begin(rendition) {
    const { codec, description, width, height, display } = rendition;
    const config = { codec, description, codedWidth: width || undefined, codedHeight: height || undefined, optimizeForLatency: true, ...display };
    const { supported } = await VideoDecoder.isConfigSupported(config);
    if (!supported) throw new Error(`this browser does not decode ${codec}`);
    this.#next = { rendition, config, backlog: new Backlog(), newest: -Infinity };
  }

  /** Forgets all pictures; the canvas keeps the last.
   * @param {boolean} exact those that lead from a key frame up to the position are not shown */
  clear(exact) {
    this.#stop();
    this.#now = this.#next = null;
    this.#sought = exact ? { pts: -Infinity, known: false } : null;
  }

  /** Whether the picture that was sought is still to be shown. */
  get seeking() {
    return this.#sought !== null && this.#now !== null;
  }

  /** Shows what it has, without waiting for a picture beyond the position. */
  endSeek() {
    this.#sought = null;
  }

  /** Whether a rendition is what is shown. @param {import("./catalog.js").Rendition} rendition */
  plays(rendition) {
    return this.#now?.rendition === rendition;
  }

  /** @param {import("./catalog.js").Rendition} rendition @param {import("./samples.js").Sample} sample */
  put(rendition, sample) {
    const stream = [this.#next, this.#now].find((s) => s?.rendition === rendition);
    if (!stream) return; // of one that was replaced
    if (this.#sought?.known === false) {
      if (sample.pts / 1000 > this.#position()) this.#sought.known = true;
      else this.#sought.pts = Math.max(this.#sought.pts, sample.pts);
    }
    stream.backlog.push({ ...sample, config: stream.config });
    stream.newest = Math.max(stream.newest, sample.pts);
    if (stream === this.#next) this.#change(sample.pts);
    this.#decode();
  }

  /** Goes over to the next stream once that has a picture for now, or a later one than the stream before. @param {number} newest timestamp of it */
  #change(newest) {
    const position = this.#position(), { backlog } = this.#next;
    if (backlog.length === 0 || (this.#now && position !== null && newest / 1000 < position && newest <= this.#now.newest)) return;
    if (position !== null) backlog.catchUp(position);
    backlog.follow(this.#now?.backlog);
    this.#now = this.#next;
    this.#next = null;
  }

  #decode() {
    const position = this.#position(), { backlog } = this.#now ?? {};
    if (!backlog) return;
    if (position !== null) backlog.catchUp(position);
    const due = position === null ? Infinity : position + this.#stopwatch.takes + EARLY;
    while (backlog.next && (backlog.next.pts / 1000 < due || this.#ready.length === 0)) {
      if (this.#decoder?.decodeQueueSize >= 10) return;
      const sample = backlog.shift(), { pts, config } = sample;
      this.#configure(config);
      if (position !== null && pts / 1000 > position) this.#stopwatch.start(performance.now(), pts);
      try {
        this.#feed(sample);
      } catch (err) {
        return this.#recover(err);
      }
    }
  }

  /** A decoder that needs a key frame throws at what it does not take for one, and stays usable (WebCodecs, section 4.5).
   * @param {import("./backlog.js").Waiting} sample */
  #feed({ pts, key, data, config }) {
    const decode = (/** @type {Uint8Array} */ bytes) => this.#decoder.decode(new EncodedVideoChunk({ type: key ? "key" : "delta", timestamp: pts, data: bytes }));
    try {
      decode(data);
    } catch (err) {
      const marked = key && withRecoveryPoint(data, /** @type {{ codec: string, description?: Uint8Array }} */ (config));
      if (!marked) throw err;
      decode(marked);
    }
  }

  /** Goes on at the next key frame. @param {Error} err */
  #recover(err) {
    console.warn("picture:", err);
    this.#now.backlog.restart();
    if (++this.#errors >= PATIENCE) this.#failed(err);
  }

  /** Has the decoder take what follows. @param {VideoDecoderConfig} config */
  #configure(config) {
    if (this.#decoder?.state === "configured" && this.#config === config) return;
    if (this.#decoder?.state === "configured") this.#decoder.flush().catch(() => {}); // what it still has is shown
    else this.#decoder = this.#make();
    this.#decoder.configure(config);
    this.#config = config;
    this.#stopwatch.reset();
  }

  #make() {
    return new VideoDecoder({
      output: (frame) => {
        this.#errors = 0;
        this.#ready.push(frame);
        if (this.#stopwatch.stop(performance.now(), frame.timestamp)) this.#decoded(frame.timestamp / 1000);
        this.#tidy();
      },
      error: (err) => this.#recover(err), // it is closed
    });
  }

  /** Lets go of pictures that are over: a decoder stops when too many are kept, and a page that is not drawn takes none.
   * Returns whether the first of the others is to be shown by now. */
  #tidy() {
    const position = this.#position();
    const due = position === null ? this.#ready.length - 1 : this.#ready.findLastIndex((frame) => frame.timestamp / 1000 <= position);
    for (const old of this.#ready.splice(0, Math.max(due, 0))) old.close();
    return due >= 0;
  }

  #tick() {
    this.#timer = requestAnimationFrame(() => this.#tick());
    this.#decode();
    if (this.#position() === null || !this.#tidy()) return;
    if (this.#sought && (!this.#sought.known || this.#ready[0].timestamp < this.#sought.pts)) return;
    this.#sought = null;
    const frame = this.#ready.shift(), { timestamp } = frame;
    this.#draw(frame, this.#now.rendition);
    frame.close();
    this.#shown(timestamp / 1000);
  }

  /** @param {VideoFrame} frame @param {import("./catalog.js").Rendition} rendition */
  #draw(frame, { rotation = 0, flip = false }) {
    const { displayWidth: w, displayHeight: h } = frame, [width, height] = rotation % 180 === 0 ? [w, h] : [h, w];
    if (this.#canvas.width !== width || this.#canvas.height !== height) Object.assign(this.#canvas, { width, height });
    this.#context.setTransform(new DOMMatrix().translate(width / 2, height / 2).scale(flip ? -1 : 1, 1).rotate(rotation));
    this.#context.drawImage(frame, -w / 2, -h / 2, w, h);
    this.#context.resetTransform();
  }

  close() {
    cancelAnimationFrame(this.#timer);
    this.#stop();
  }

  #stop() {
    for (const frame of this.#ready.splice(0)) frame.close();
    if (this.#decoder && this.#decoder.state !== "closed") this.#decoder.close();
  }
}

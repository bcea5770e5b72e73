// Plays by Media Source Extensions, where there is no WebCodecs: older browsers, and pages that came over plain HTTP.

import { aheadOf } from "./ahead.js";

/** Seconds behind the newest frame: where it plays, from where on it hurries, and from where on it jumps. */
const BEHIND = 0.4, HURRY = 0.8, JUMP = 1.5;

/** Seconds by which it may differ from the clock of a recording: while that runs, and while it stands. */
const ADRIFT = 1, ASIDE = 0.25;

/** Seconds of what was played that are kept. */
const KEPT = 10;

/** Fragments that wait for the browser to take them: ten seconds of 60 pictures. */
const MOST = 600;

/** Groups of which a browser keeps nothing, one after the other, until the track is given up. */
const PATIENCE = 3;

/** @typedef {{ buffer: SourceBuffer, queue: (BufferSource | string)[], codec: string, init?: BufferSource, stale?: boolean, waits?: boolean,
 *   ignored?: number, emptying?: boolean }} Track queue: a string in it is the type of what follows; waits: for a key frame;
 *   ignored: groups in a row; emptying: its stale media is being removed */

const Source = globalThis.ManagedMediaSource ?? globalThis.MediaSource;

/** Whether the browser has what it takes. */
export const works = Source !== undefined;

/** @param {import("./catalog.js").Rendition} rendition */
const typeOf = ({ kind, codec }) => `${kind}/mp4; codecs="${codec}"`;

/** Whether Media Source Extensions take a rendition. @param {import("./catalog.js").Rendition} rendition */
export const playable = (rendition) => rendition.container === "cmaf" && Source.isTypeSupported(typeOf(rendition));

/** What has to stay in a queue whose media is dropped. @param {Track} track */
const setupOf = ({ queue, init }) => queue.filter((waiting) => waiting === init || typeof waiting === "string");

/** Makes one of the fragments at the head of a queue. After a seek many wait, and each append takes a turn of the event loop.
 * @param {Track} track */
function joinFragments({ queue, init }) {
  const other = queue.findIndex((waiting) => waiting === init || typeof waiting === "string"), count = other < 0 ? queue.length : other;
  if (count < 2) return;
  const parts = /** @type {Uint8Array[]} */ (queue.slice(0, count)), joined = new Uint8Array(parts.reduce((size, part) => size + part.length, 0));
  let at = 0;
  for (const part of parts) {
    joined.set(part, at);
    at += part.length;
  }
  queue.splice(0, count, joined);
}

export class Buffers {
  #video;
  #source = /** @type {MediaSource} */ (null);
  #open;
  #kinds = ""; // that the source is for
  #paused = false;
  #extra = 0; // seconds beyond BEHIND
  #tracks = /** @type {Map<string, Track>} */ (new Map()); // by kind
  #timer;
  #shown;
  #failed;
  #captions;
  #over = false;
  #clock = /** @type {import("./playback.js").PlaybackClock | null} */ (null); // null: it plays live
  #sought = false; // it has yet to go to the position of that clock
  /** An element plays only where all its SourceBuffers have data, so a hidden page needs pictures too. */
  needsVideo = true;
  /** Whether it has paused the element itself, because the clock stands or media is missing. */
  waiting = false;

  /** @param {{ video: HTMLVideoElement, shown: (pts: number) => void, failed: (err: Error) => void,
   *   captions?: import("../captions/embedded.js").EmbeddedCaptions }} screen */
  constructor({ video, shown, failed, captions }) {
    this.#captions = captions;
    this.#video = video;
    this.#shown = shown;
    this.#failed = failed;
    video.disableRemotePlayback = true; // ManagedMediaSource wants that
    this.#timer = setInterval(() => this.steer(), 100);
    this.#watch();
  }

  /** Prepares for what is to play together. Returns whether everything has to begin again: a source that plays takes no further
   * SourceBuffer, and stalls on one that gets no data. @param {import("./catalog.js").Rendition[]} renditions */
  expect(renditions) {
    const kinds = renditions.filter(playable).map((r) => r.kind).join();
    if (kinds === this.#kinds || kinds === "") return false;
    this.#kinds = kinds;
    this.#tracks.clear();
    this.#source = new Source();
    const url = this.#video.src = URL.createObjectURL(this.#source);
    this.#open = new Promise((open) => { this.#source.addEventListener("sourceopen", open, { once: true }); }).then(() => URL.revokeObjectURL(url));
    return true;
  }

  /** @param {boolean} paused the last picture stays */
  set paused(paused) {
    if (paused) this.#video.pause();
    else if (this.#paused) this.restart();
    this.#paused = paused;
  }

  /** @param {number} buffer the least delay, in milliseconds @param {number} reserve a delay to build up gently */
  cushion(buffer, reserve) {
    this.#extra = Math.max(Math.max(buffer, reserve) / 1000 - BEHIND, 0);
  }

  get position() {
    return this.#video.currentTime * 1000;
  }

  get behind() {
    const { buffered, currentTime } = this.#video;
    return buffered.length > 0 && !this.#clock ? Math.max(0, buffered.end(buffered.length - 1) - currentTime) * 1000 : 0;
  }

  /** Frames that the element had and did not show. It does not count those that a seek passes over. */
  get dropped() {
    return this.#video.getVideoPlaybackQuality?.().droppedVideoFrames ?? 0;
  }

  /** How much the element could play from its position, in milliseconds. */
  get overdue() {
    return this.waiting ? 0 : aheadOf(this.#video) * 1000;
  }

  get audible() {
    return !this.#video.muted;
  }

  /** @param {number} volume */
  set volume(volume) {
    this.#video.volume = volume;
    this.#video.muted = volume === 0;
  }

  /** @param {import("./catalog.js").Rendition} rendition */
  async begin(rendition) {
    const { kind, codec, init } = rendition, type = typeOf(rendition), source = this.#source;
    if (!playable(rendition)) throw new Error(`this browser does not play ${codec} from here`);
    await this.#open;
    if (source !== this.#source) return;
    let track = this.#tracks.get(kind);
    if (!track) {
      track = { buffer: this.#source.addSourceBuffer(type), queue: [], codec };
      this.#tracks.set(kind, track);
      track.buffer.addEventListener("updateend", () => {
        if (source !== this.#source) return;
        this.#feed(track);
        if (this.#clock && this.#sought) this.steer();
      });
      track.buffer.addEventListener("error", () => this.#failed(new Error(`${codec} cannot be played`)));
    } else if (track.codec !== codec) {
      track.queue.push(type); // changeType throws while the buffer is updating
      track.codec = codec;
    }
    track.queue.push(track.init = init);
    this.#feed(track);
  }

  open(_rendition, payload, first) {
    return { payload, first };
  }

  /** Another rendition writes over the one before. */
  needs() {
    return false;
  }

  /** A track without frames is taken out by expect. */
  rest() {}

  /** The distance to the newest frame is fixed here. */
  forget() {}

  /** What comes late is no harm here: it leaves a gap that is jumped over. */
  due() {
    return true;
  }

  /** @param {import("./catalog.js").Rendition} rendition
   * @param {{ payload: Uint8Array, first: boolean }} fragment first: of its group, where decoding can begin */
  put(rendition, { payload, first }) {
    const track = this.#tracks.get(rendition.kind);
    if (!track) return; // of the source before
    if (track.queue.length >= MOST) {
      track.queue = setupOf(track);
      track.waits = true;
    }
    if (track.waits && !first) return;
    track.waits = false;
    if (first && rendition.kind === "video") this.#checkKept(track);
    this.#captions?.putFragment(rendition, payload, first);
    track.queue.push(payload);
    this.#feed(track);
  }

  /** A SourceBuffer drops frames without an error until it gets a random access point (Media Source Extensions, "Coded Frame
   * Processing"), and Chromium decides from the pictures themselves what is one. @param {Track} track */
  #checkKept(track) {
    const { buffer, queue } = track;
    if (buffer.updating || queue.length > 0 || this.#source.readyState !== "open") return;
    track.ignored = buffer.buffered.length > 0 ? 0 : (track.ignored ?? 0) + 1;
    if (track.ignored > PATIENCE) this.#failed(new Error(`${track.codec} without a key frame to begin at`));
  }

  #feed(track) {
    const { buffer, queue } = track;
    if (buffer.updating || this.#source.readyState !== "open") return;
    track.emptying = track.stale;
    if (track.stale) {
      track.stale = false;
      return buffer.remove(0, Infinity);
    }
    try {
      while (typeof queue[0] === "string") buffer.changeType(/** @type {string} */ (queue.shift()));
      if (queue.length === 0) return;
      if (this.#clock) joinFragments(track);
      buffer.appendBuffer(queue[0]);
      queue.shift();
    } catch (err) {
      if (this.#video.error) return this.#failed(new Error(`${track.codec} cannot be decoded`));
      if (err.name !== "QuotaExceededError") return this.#failed(err);
      buffer.remove(0, Math.max(0.1, this.#video.currentTime - 1));
    }
  }

  /** Tells of each picture; where the browser does not say, of the time that is on. */
  #watch() {
    this.#video.requestVideoFrameCallback?.((_, { mediaTime }) => {
      if (this.#over) return;
      this.#watch(); // first, because Chromium does not report a frame that appears while no callback is requested
      this.#shown(mediaTime * 1000);
    });
  }

  /** Forgets what it has, and plays by a clock from now on; null: live. @param {import("./playback.js").PlaybackClock | null} clock */
  follow(clock) {
    this.#clock = clock;
    this.#sought = true;
    this.waiting = true;
    this.#video.pause();
    this.restart();
  }

  /** Whether it has reached the position of its clock, which waits for that after a seek. */
  get settled() {
    return !this.#sought && !this.#video.seeking;
  }

  /** Stays just behind the newest frame. */
  #followLive() {
    const video = this.#video, { buffered } = video;
    const end = buffered.end(buffered.length - 1), start = buffered.start(buffered.length - 1);
    const behind = end - video.currentTime;
    if (behind > JUMP + this.#extra || behind < 0 || video.currentTime < start) video.currentTime = Math.max(start, end - BEHIND - this.#extra);
    video.playbackRate = behind > HURRY + this.#extra ? 1.1 : this.#extra > 0 && behind < BEHIND + this.#extra ? 0.9 : 1;
    return true;
  }

  /** Stays near a clock, and returns whether to play. An element cannot seek beyond what it has, and stops at a gap in any track.
   * @param {import("./playback.js").PlaybackClock} clock */
  #followClock({ position, running }) {
    const video = this.#video, { buffered } = video, wanted = position / 1000;
    const range = Array.from({ length: buffered.length }, (_, i) => i).find((i) => buffered.end(i) > wanted && buffered.start(i) < wanted + ADRIFT);
    if (range === undefined) return false;
    const to = Math.max(wanted, buffered.start(range)), stuck = video.currentTime < buffered.start(range);
    if (this.#sought || stuck || Math.abs(to - video.currentTime) > (running ? ADRIFT : ASIDE)) video.currentTime = to;
    this.#sought = false;
    video.playbackRate = 1;
    return running;
  }

  /** Removal is asynchronous (Media Source Extensions, "Range Removal"). A seek meanwhile would show a frame of the old media. */
  get #holdsStaleMedia() {
    return [...this.#tracks.values()].some((track) => track.stale || track.emptying);
  }

  /** Keeps the element at the position. Call it when the clock starts or stops. */
  steer() {
    const video = this.#video;
    if (video.buffered.length === 0 || this.#paused || this.#holdsStaleMedia) return;
    this.waiting = !(this.#clock ? this.#followClock(this.#clock) : this.#followLive());
    if (this.waiting) return video.pause();
    if (video.paused) video.play().catch(({ name }) => { if (name === "NotAllowedError") video.muted = true; }); // browsers want a click before sound
    if (!video.requestVideoFrameCallback) this.#shown(video.currentTime * 1000);
    for (const { buffer } of this.#tracks.values()) {
      if (!buffer.updating && buffer.buffered.length > 0 && buffer.buffered.start(0) < video.currentTime - 2 * KEPT) {
        buffer.remove(0, video.currentTime - KEPT);
      }
    }
  }

  /** Another publisher, whose times begin anew. */
  restart() {
    this.#captions?.interrupt();
    for (const track of this.#tracks.values()) {
      track.queue = setupOf(track);
      track.stale = true;
      this.#feed(track);
    }
  }

  close() {
    this.#over = true;
    clearInterval(this.#timer);
    this.#video.removeAttribute("src");
    this.#video.load();
  }
}

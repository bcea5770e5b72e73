// Predicts key frames. A subscription or a fetch begins at the last one, so a rendition shows nothing new until it has caught up
// from there, or until the next. No clock: times are given, in milliseconds.

/** @typedef {import("./arrivals.js").Arrivals} Arrivals */

/** Where a recording plays. time: a timestamp; waits: the clock stands still until video has reached it; ahead: how much has
 * arrived beyond it, of all tracks that have more to bring.
 * @typedef {{ time: number, waits: boolean, ahead: number }} Position */

export class KeyFrames {
  /** The time between the last two key frames; 0 = unknown. */
  interval = 0;
  #timestamp = Infinity; // of the key frame that was seen last
  #last = Infinity; // when the last live key frame would have arrived over a clear line
  #position = /** @type {Position | undefined} */ (undefined); // undefined = live

  /** Learns from the tracks that play. Audio tells where live is while video has not caught up.
   * @param {{ video?: Arrivals, audio?: Arrivals, position?: Position }} facts */
  observe({ video, audio, position }) {
    this.#position = position;
    if (!video || video.keyFrame === -Infinity) return;
    if (!position) this.#last = video.keyFrame + Math.min(video.offset, audio?.offset ?? Infinity);
    this.#timestamp = video.keyFrame;
    this.interval = video.interval || this.interval;
  }

  /** The time since the last key frame, at the live edge or at the position in a recording. @param {number} now */
  age(now) {
    const { interval } = this;
    if (!this.#position) return Math.max(now - this.#last, 0) % (interval || Infinity);
    const since = this.#position.time - this.#timestamp;
    return interval > 0 ? since - interval * Math.floor(since / interval) : Math.max(since, 0);
  }

  /** The time until the next key frame; Infinity = unknown. @param {number} now */
  remaining(now) {
    return (this.interval || Infinity) - this.age(now);
  }

  /** For how long the video freezes if a rendition begins now.
   * @param {number} now @param {number} speed how many times faster than real time the line carries it */
  freeze(now, speed) {
    return Math.min(this.age(now) / speed, this.#position?.waits ? Infinity : this.remaining(now));
  }
}

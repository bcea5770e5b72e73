// Predicts the key frames of a live broadcast. A subscription begins at the last one, so a rendition shows nothing new until it
// has caught up from there, or until the next. No clock: times are given, in milliseconds.

/** @typedef {import("./arrivals.js").Arrivals} Arrivals */

export class KeyFrames {
  /** The time between the last two key frames; 0 = unknown. */
  interval = 0;
  #last = Infinity; // when the last key frame would have arrived over a clear line

  /** Learns from the subscriptions that play. Audio tells where live is while video has not caught up.
   * @param {Arrivals} video @param {Arrivals} [audio] */
  observe(video, audio) {
    if (video.keyFrame === -Infinity) return;
    this.#last = video.keyFrame + Math.min(video.offset, audio?.offset ?? Infinity);
    this.interval = video.interval || this.interval;
  }

  /** The time since the last key frame. @param {number} now */
  age(now) {
    return Math.max(now - this.#last, 0) % (this.interval || Infinity);
  }

  /** The time until the next key frame; Infinity = unknown. @param {number} now */
  remaining(now) {
    return (this.interval || Infinity) - this.age(now);
  }

  /** For how long the video freezes if a rendition is subscribed to now.
   * @param {number} now @param {number} speed how many times faster than real time the line carries it */
  freeze(now, speed) {
    return Math.min(this.age(now) / speed, this.remaining(now));
  }
}

// Pictures that wait for a decoder. Only as many wait as a player can catch up with: it goes on at a later key frame where a
// decoder is too slow, or where nobody draws the page and so nobody asks for pictures.

/** @typedef {import("./samples.js").Sample & { config?: VideoDecoderConfig }} Waiting what its decoder has to be set up for */

/** How many wait at most, and how many bytes: ten seconds of 60 pictures at 25 Mbit/s. */
const MOST = 600, BYTES = 32 << 20;

export class Backlog {
  #samples = /** @type {Waiting[]} */ ([]);
  #bytes = 0;
  #waits = true; // for a key frame
  #start = -Infinity; // the timestamp of the key frame at which decoding begins, until the next one comes
  /** Pictures that were never decoded. */
  dropped = 0;

  get length() {
    return this.#samples.length;
  }

  /** The next one; undefined: none waits. */
  get next() {
    return this.#samples[0];
  }

  /** @param {Waiting} sample */
  push(sample) {
    if (sample.key) this.#start = -Infinity;
    if (sample.pts < this.#start) {
      this.dropped++;
      return;
    }
    this.#samples.push(sample);
    this.#bytes += sample.data.length;
    if (this.#waits) return this.restart();
    if (this.length <= MOST && this.#bytes <= BYTES) return;
    const key = this.#samples.findLastIndex((s) => s.key);
    this.#skip(key > 0 ? key : -1);
  }

  shift() {
    const sample = this.#samples.shift();
    if (sample) this.#bytes -= sample.data.length;
    return sample;
  }

  /** Goes on at the newest key frame that is due: what comes before it would be late. @param {number} position in milliseconds */
  catchUp(position) {
    const at = this.#samples.findLastIndex((s) => s.key && s.pts / 1000 <= position);
    if (at > 0) this.#skip(at);
  }

  /** Lets what waits of the stream before come first, as far as it is earlier. @param {Backlog} [before] */
  follow(before) {
    if (!before || !this.next) return;
    const { pts } = this.next, end = before.#samples.findIndex((s) => s.pts >= pts);
    for (const sample of before.#samples.slice(0, end < 0 ? before.length : end).reverse()) {
      this.#samples.unshift(sample);
      this.#bytes += sample.data.length;
    }
  }

  /** A decoder begins anew, which it can only do with a key frame. */
  restart() {
    this.#skip(this.#samples.findIndex((s) => s.key));
  }

  /** Drops all before an index; -1: all, and what follows until a key frame. @param {number} at */
  #skip(at) {
    this.#waits = at < 0;
    const dropped = this.#samples.splice(0, at < 0 ? this.length : at).concat(at < 0 ? [] : this.#takeLeading());
    for (const { data } of dropped) this.#bytes -= data.length;
    this.dropped += dropped.length;
  }

  /** Removes the pictures that follow the first key frame but are shown before it. In an open GOP they refer to the group before,
   * and a decoder that has not had that fails at them. */
  #takeLeading() {
    const { pts } = this.next, end = this.#samples.findIndex((s, i) => i > 0 && s.key);
    const leads = (/** @type {Waiting} */ s, /** @type {number} */ i) => (end < 0 || i < end) && s.pts < pts;
    const leading = this.#samples.filter(leads);
    this.#samples = this.#samples.filter((s, i) => !leads(s, i));
    this.#start = end < 0 ? pts : -Infinity;
    return leading;
  }
}

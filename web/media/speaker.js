// Plays sound in an AudioWorklet: what belongs to the timestamp that it has reached. It follows the position that it is told,
// a little faster or slower than the source, and jumps where that would take too long.

/** Microseconds: a difference that is left alone, and one that is jumped over. */
const CLOSE = 20_000, FAR = 300_000;

/** Microseconds by which sound may be late and is played all the same, and what is buffered after an underrun so that the next
 * one does not follow at once. Together below FAR. */
const LATE = 200_000, RESERVE = 20_000;

/** By how much faster or slower it plays. */
const BEND = 0.03;

/** Blocks that wait, of 20 ms and more. */
const MOST = 500;

class Speaker extends AudioWorkletProcessor {
  #blocks = []; // { pts, rate, channels }
  #head = null; // timestamp reached
  #aim = { position: 0, at: 0, held: false };
  #reported = 0;

  constructor() {
    super();
    this.port.onmessage = ({ data }) => {
      if (data.aim !== undefined) this.#aim = { position: data.aim, at: currentTime, held: data.held };
      else if (data.decoder) data.decoder.onmessage = this.port.onmessage; // its blocks bypass the page's main thread
      else if (data.clear) this.#blocks = [];
      else this.#put(data);
    };
  }

  /** The timestamp that it should have reached. */
  get #wanted() {
    return this.#aim.position + (currentTime - this.#aim.at) * 1e6;
  }

  /** After an underrun it goes back for what it has passed: a jump in silence is not heard, and playing slower would leave
   * all that follows too late for seconds. */
  #put(block) {
    const underrun = this.#blocks.length === 0 && this.#head !== null && block.pts < this.#head;
    if (underrun && this.#wanted - block.pts < LATE) this.#head = Math.min(block.pts - RESERVE, this.#wanted);
    if (this.#blocks.push(block) > MOST) this.#blocks.shift(); // nothing sounds before the viewer's first click
  }

  process(_, [out]) {
    if (this.#aim.held) this.#head = null;
    if (this.#aim.at === 0 || this.#aim.held) return true;
    const wanted = this.#wanted;
    const behind = this.#head === null ? Infinity : wanted - this.#head;
    if (Math.abs(behind) > FAR) this.#head = wanted;
    const speed = Math.abs(behind) < CLOSE || Math.abs(behind) > FAR ? 1 : 1 + Math.sign(behind) * BEND;
    const step = (1e6 / sampleRate) * speed;
    for (let i = 0; i < out[0].length; i++, this.#head += step) this.#play(out, i);
    if (currentTime - this.#reported > 0.05) {
      this.#reported = currentTime;
      this.port.postMessage({ position: this.#head, at: currentTime });
    }
    return true;
  }

  /** Writes one moment of sound; silence where there is none. */
  #play(out, i) {
    while (this.#blocks.length > 0 && this.#place(this.#blocks[0]) >= this.#blocks[0].channels[0].length) this.#blocks.shift();
    const [block] = this.#blocks;
    if (!block) return;
    const place = this.#place(block), at = Math.floor(place), rest = place - at;
    if (at < 0) return;
    for (let c = 0; c < out.length; c++) {
      const samples = block.channels[Math.min(c, block.channels.length - 1)];
      out[c][i] = samples[at] * (1 - rest) + (samples[at + 1] ?? samples[at]) * rest;
    }
  }

  #place({ pts, rate }) {
    return ((this.#head - pts) * rate) / 1e6;
  }
}

registerProcessor("moqmesh-speaker", Speaker);

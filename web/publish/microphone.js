// Hands the sound of an AudioContext to the page, in blocks of 20 ms with the time of their first sample, in microseconds.

const CHANNELS = 2;

class Microphone extends AudioWorkletProcessor {
  #size = Math.round(sampleRate / 50);
  #block = new Float32Array(CHANNELS * this.#size); // one channel after the other
  #filled = 0;

  process([input]) {
    const length = input[0]?.length ?? 128; // nothing is connected: silence
    for (let i = 0; i < length; i++) {
      for (let c = 0; c < CHANNELS; c++) this.#block[c * this.#size + this.#filled] = input[Math.min(c, input.length - 1)]?.[i] ?? 0;
      if (++this.#filled === this.#size) this.#send(currentFrame + i + 1 - this.#size);
    }
    return true;
  }

  /** @param {number} first sample, counted from the start of the context */
  #send(first) {
    const block = this.#block;
    this.#block = new Float32Array(block.length);
    this.#filled = 0;
    this.port.postMessage({ time: Math.round((first * 1e6) / sampleRate), samples: block }, [block.buffer]);
  }
}

registerProcessor("moqmesh-microphone", Microphone);

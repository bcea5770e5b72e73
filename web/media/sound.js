// Plays sound. Until the page may sound (browsers want a click first) it says so, and pictures go on alone.

import { outputLatency } from "./outputlatency.js";
import { SoundDecoder } from "./sounddecoder.js";

const GESTURES = ["click", "keydown"]; // what browsers count, on touch screens too

/** Resolves when the worker's script runs. @param {Worker} worker @returns {Promise<Worker>} */
function started(worker) {
  return new Promise((resolve, reject) => {
    worker.onmessage = () => { worker.onerror = null; resolve(worker); };
    worker.onerror = (err) => { worker.terminate(); reject(err); };
  });
}

/** Starts soundworker.js. A worker's script has to come from the page's origin, but may import one from elsewhere. */
async function startWorker() {
  try {
    return await started(new Worker(new URL("./soundworker.js", import.meta.url), { type: "module" })); // bundlers look for this form
  } catch {
    const source = `import ${JSON.stringify(import.meta.resolve("./soundworker.js"))};`;
    const url = URL.createObjectURL(new Blob([source], { type: "text/javascript" }));
    return started(new Worker(url, { type: "module" })).finally(() => URL.revokeObjectURL(url));
  }
}

/** Starts a decoder in a worker. Chromium decodes one packet for each turn of the event loop, so on the main thread a page whose
 * tasks take longer than a packet lasts would lose sound. That thread is the fallback where the page's security policy forbids
 * the worker, or a bundler has left it out.
 * @param {MessagePort} speaker @param {(pts: number) => void} ready
 * @returns {Promise<Pick<SoundDecoder, keyof SoundDecoder>>} */
async function startDecoder(speaker, ready) {
  const worker = await startWorker().catch(() => null);
  if (!worker) return new SoundDecoder(speaker, ready);
  worker.onmessage = ({ data }) => ready(data);
  worker.postMessage(null, [speaker]);
  const call = (method) => (argument) => worker.postMessage([method, argument]);
  return { begin: call("begin"), put: call("put"), clear: call("clear"), follow: call("follow"), close: () => worker.terminate() };
}

export class Sound {
  #context = new AudioContext({ latencyHint: "interactive" });
  #gain = this.#context.createGain();
  #channel = new MessageChannel(); // from the decoder to the speaker
  #starting = /** @type {ReturnType<typeof startDecoder> | null} */ (null);
  #decoder = /** @type {Awaited<ReturnType<typeof startDecoder>> | null} */ (null);
  #speaker = /** @type {AudioWorkletNode | null} */ (null);
  #heard = /** @type {{ position: number, at: number } | null} */ (null);
  #held = false;
  #over = new AbortController();
  #started = 0; // the context's time when it last began to run
  #ready;

  /** @param {(allowed: boolean) => void} changed is told when the page may sound, and when it may not any more
   * @param {(pts: number) => void} ready is told of sound that is decoded, in milliseconds: a decoder keeps some back */
  constructor(changed, ready) {
    this.#ready = ready;
    this.#gain.connect(this.#context.destination);
    const { signal } = this.#over;
    this.#context.addEventListener("statechange", () => {
      this.#started = this.#context.currentTime;
      changed(this.allowed);
    }, { signal });
    for (const name of GESTURES) addEventListener(name, () => { if (!this.allowed) this.#context.resume(); }, { signal, capture: true });
  }

  /** Whether the page may sound. */
  get allowed() {
    return this.#context.state === "running";
  }

  /** @param {number} volume 0 to 1 */
  set volume(volume) {
    this.#gain.gain.value = volume;
  }

  /** @param {import("./catalog.js").Rendition} rendition */
  async begin({ codec, description, sampleRate, channels }) {
    if (this.#over.signal.aborted) return;
    const config = { codec, description, sampleRate, numberOfChannels: channels };
    this.#starting ??= startDecoder(this.#channel.port1, this.#ready);
    const [decoder, { supported }] = await Promise.all([
      this.#starting,
      AudioDecoder.isConfigSupported(config),
      this.#speaker || this.#context.audioWorklet.addModule(new URL("./speaker.js", import.meta.url)),
    ]);
    if (this.#over.signal.aborted) return;
    if (!supported) throw new Error(`this browser does not decode ${codec}`);
    this.#speaker ??= this.#makeSpeaker();
    this.#decoder = decoder;
    decoder.begin(config);
  }

  #makeSpeaker() {
    const speaker = new AudioWorkletNode(this.#context, "moqmesh-speaker", { outputChannelCount: [2] }), decoder = this.#channel.port2;
    speaker.port.onmessage = ({ data }) => { this.#heard = data; };
    speaker.port.postMessage({ decoder }, [decoder]);
    speaker.connect(this.#gain);
    return speaker;
  }

  /** Another publisher: what waits belongs to the one before. */
  clear() {
    this.#decoder?.clear();
  }

  /** @param {import("./samples.js").Sample} sample */
  put(sample) {
    this.#decoder?.put({ ...sample, data: sample.data.slice() }); // a message would copy the whole buffer behind a view
  }

  /** Tells which timestamp belongs to now. @param {number} position in milliseconds
   * @param {boolean} [held] time stands still there: what waits is kept, and nothing sounds */
  follow(position, held = false) {
    if (held || this.#held) this.#heard = null;
    this.#held = held;
    this.#decoder?.follow(position);
    this.#speaker?.port.postMessage({ aim: position * 1000, held });
  }

  /** The timestamp that is heard now, in milliseconds; null: none is. */
  get position() {
    if (!this.allowed || !this.#heard) return null;
    const { position, at } = this.#heard;
    const now = this.#context.currentTime, latency = outputLatency(this.#context, now - this.#started);
    return position / 1000 + (now - at - latency) * 1000;
  }

  close() {
    this.#over.abort();
    this.#starting?.then((decoder) => decoder.close());
    if (this.#speaker) {
      this.#speaker.port.onmessage = null; // an open port keeps its listener alive, and through it the whole player
      this.#speaker.port.close();
      this.#speaker.disconnect();
    }
    this.#context.close();
  }
}

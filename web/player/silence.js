// Loops silence in an audio element. Chromium gives a page media controls only while a media element plays, and not for Web Audio.

/** Chromium takes up to 5 s for a notification sound, which gets no controls (media/base/media_content_type.cc). */
const SECONDS = 10;

const SAMPLE_RATE = 8000;

/** @typedef {import("./mediasession.js").Player} Player */

export class Silence {
  #audio = new Audio();
  #player = /** @type {Player | null} */ (null); // that it plays for
  #paused = true;

  /** The system pauses the element for a phone call or another app's music, and may resume it. The player follows. */
  constructor() {
    const audio = this.#audio;
    audio.loop = true;
    audio.onplay = audio.onpause = () => {
      if (audio.error || audio.paused === this.#paused) return;
      if (audio.paused) this.#player?.pause();
      else this.#player?.play();
    };
  }

  /** @param {Player} player @param {boolean} paused */
  play(player, paused) {
    const audio = this.#audio;
    if (!this.#player) audio.src = URL.createObjectURL(silentWAV());
    this.#player = player;
    if (paused === this.#paused) return;
    this.#paused = paused;
    if (paused) audio.pause();
    else audio.play().catch(() => {}); // the page's security policy may forbid it; the player then plays without these controls
  }

  stop() {
    if (!this.#player) return;
    this.#player = null;
    this.#paused = true;
    URL.revokeObjectURL(this.#audio.src);
    this.#audio.removeAttribute("src");
    this.#audio.load();
  }
}

/** A WAVE file of 8-bit mono PCM, in which silence is 128. */
function silentWAV() {
  const samples = new Uint8Array(SECONDS * SAMPLE_RATE).fill(128);
  const u16 = (/** @type {number} */ n) => Uint8Array.of(n, n >> 8);
  const u32 = (/** @type {number} */ n) => Uint8Array.of(n, n >> 8, n >> 16, n >> 24);
  const pcm = 1, channels = 1, bytesPerSample = 1;
  const format = [u16(pcm), u16(channels), u32(SAMPLE_RATE), u32(SAMPLE_RATE * bytesPerSample), u16(bytesPerSample), u16(8 * bytesPerSample)];
  return new Blob(["RIFF", u32(36 + samples.length), "WAVE", "fmt ", u32(16), ...format, "data", u32(samples.length), samples], { type: "audio/wav" });
}

// The clock of an AudioContext stands still while it is suspended, and falls behind on a busy computer. This finds the time that
// it has lost, which the audio's timestamps then skip. Times are in microseconds.

import { Anchor } from "./clocks.js";

/** Time is lost if all blocks are more than LATE behind, for so long and so many of them. Blocks that have only waited for a busy
 * page come in a burst, whose last one is on time. */
const LATE = 50_000, LASTING = 300_000, BLOCKS = 5;

export class AudioClock {
  /** From the context's clock to that of the broadcast. It never falls. */
  lost = 0;
  #anchor = new Anchor();
  #late = /** @type {{ since: number, least: number, blocks: number } | null} */ (null);

  /** From the clock of the broadcast to ours. */
  get offset() {
    return this.#anchor.offset;
  }

  /** Notes a block of audio. @param {number} stamp of its end, by the context @param {number} now by our clock */
  arrived(stamp, now) {
    const behind = now - this.#anchor.place(stamp + this.lost, now);
    const late = this.#late = behind > LATE ? this.#late ?? { since: now, least: behind, blocks: 0 } : null;
    if (!late) return;
    late.least = Math.min(late.least, behind);
    if (++late.blocks < BLOCKS || now - late.since < LASTING) return;
    this.lost += Math.round(late.least);
    this.#late = null;
  }
}

// Tells a relay that has nothing to send from one that is gone, by asking it when frames are overdue. It counts beats
// instead of reading a clock, so that a page that was busy itself raises no alarm. Times are in milliseconds.

/** How often beat is called. */
export const BEAT = 100;

/** The shortest and the longest pause after which the relay is asked. */
const LEAST = 300, MOST = 5000;

/** How long it has to answer, besides half the time that it took to connect. */
const PATIENCE = 300;

export class Probe {
  #live = false; // frames are expected
  #pause = 0; // since the last frame
  #usual = 0; // the longest recent pause, which fades with each frame
  #cleared = 0; // length of the pause when the relay last answered
  #asked = /** @type {number | null} */ (null); // length of the pause at the question that is open
  #patience;

  /** @param {number} connect how long the relay took to connect, two or three round trips */
  constructor(connect) {
    this.#patience = PATIENCE + connect / 2;
  }

  frame() {
    if (this.#pause > 0) this.#usual = Math.max(this.#pause - BEAT, this.#usual / 2);
    this.#live = true;
    this.#pause = this.#cleared = 0;
    this.#asked = null;
  }

  /** No frame is awaited. */
  idle() {
    this.frame();
    this.#live = false;
  }

  /** The relay has answered. Questions become rare while a publisher pauses. */
  answered() {
    this.#cleared = this.#pause;
    this.#asked = null;
  }

  /** @returns {"ask" | "silent" | null} what is to be done, or has been found */
  beat() {
    if (!this.#live) return null;
    this.#pause += BEAT;
    if (this.#asked !== null) return this.#pause - this.#asked >= this.#patience ? "silent" : null;
    if (this.#pause < this.#cleared + Math.min(Math.max(LEAST, 2 * this.#usual, this.#cleared), MOST)) return null;
    this.#asked = this.#pause;
    return "ask";
  }
}

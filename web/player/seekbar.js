// The bar with which a viewer seeks, and the time beside it.

import { make, setText } from "../element.js";
import { fill } from "./words.js";

/** Seconds by which an arrow key seeks. */
export const SKIP = 10;

/** Where the player is, in seconds.
 * @typedef {object} Position
 * @property {number} start
 * @property {number} end
 * @property {number} time
 * @property {boolean} complete the end is that of a recording, not live
 * @property {boolean} rewound it does not show the live broadcast */

/** Formats seconds as 1:05 or 2:01:05. @param {number} seconds */
export function formatTime(seconds) {
  const whole = Math.max(0, Math.round(seconds)), hours = Math.floor(whole / 3600), minutes = Math.floor(whole / 60) % 60;
  const two = (/** @type {number} */ n) => String(n).padStart(2, "0");
  return `${hours > 0 ? `${hours}:${two(minutes)}` : minutes}:${two(whole % 60)}`;
}

/** What is shown of a position, and what a screen reader says.
 * @param {Position} position @param {import("./words.js").Words} words @returns {{ shown: string, spoken: string }} */
export function describe({ start, end, time, complete, rewound }, words) {
  if (complete) {
    const times = { time: formatTime(time - start), duration: formatTime(end - start) };
    return { shown: `${times.time} / ${times.duration}`, spoken: fill(words.position, times) };
  }
  const behind = formatTime(end - time);
  return rewound ? { shown: `−${behind}`, spoken: fill(words.behindLive, { time: behind }) } : { shown: "", spoken: words.live };
}

export class SeekBar {
  slider = make("input", { id: "seek", type: "range", step: "any", hidden: "", part: "seek" });
  time = make("span", { id: "time", "aria-hidden": "true", hidden: "", part: "time" });
  #dragging = false;
  #shown = /** @type {{ position: Position, words: import("./words.js").Words } | null} */ (null);

  /** @param {(seconds: number) => void} seek @param {() => void} prepare is called when a seek is likely */
  constructor(seek, prepare) {
    const { slider } = this;
    slider.onpointerenter = slider.onfocus = prepare;
    slider.oninput = () => {
      this.#dragging = true;
      if (this.#shown) this.#label({ ...this.#shown.position, time: slider.valueAsNumber, rewound: true }, this.#shown.words, true);
    };
    slider.onchange = () => {
      this.#dragging = false;
      seek(slider.valueAsNumber);
    };
    slider.onblur = slider.onpointerleave = () => { this.#dragging &&= slider.matches(":active"); }; // a drag that ends where it began changes nothing
    slider.onkeydown = (event) => { // its own step would be a hundredth of the recording
      const direction = { ArrowLeft: -1, ArrowDown: -1, ArrowRight: 1, ArrowUp: 1 }[event.key];
      if (!direction || !this.#shown || event.altKey || event.ctrlKey || event.metaKey) return;
      event.preventDefault();
      seek(this.#shown.position.time + direction * SKIP);
    };
  }

  /** @param {Position | null} position null: the player cannot seek @param {import("./words.js").Words} words */
  show(position, words) {
    const { slider } = this, jumped = !position || !this.#shown || Math.abs(position.time - this.#shown.position.time) > 1;
    this.#shown = position && { position, words };
    slider.hidden = this.time.hidden = !position;
    if (!position || this.#dragging) return;
    slider.setAttribute("aria-label", words.seek);
    this.#label(position, words, jumped || !slider.matches(":focus-visible"));
  }

  /** @param {Position} position @param {import("./words.js").Words} words
   * @param {boolean} speak screen readers announce each change of a slider that has the focus, so there only seeks change the text */
  #label(position, words, speak) {
    const { shown, spoken } = describe(position, words), { start, end, time, rewound } = position;
    setText(this.time, shown);
    if (speak) this.slider.setAttribute("aria-valuetext", spoken);
    if (!this.#dragging) Object.assign(this.slider, { min: start, max: end, value: rewound ? time : end });
  }
}

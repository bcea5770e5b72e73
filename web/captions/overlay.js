// Draws caption lines over the video, as text nodes.

import { make, styleSheet } from "../element.js";

/** The grid of CEA-608 has 15 rows of 32 columns, and takes 80 % of the picture's height. It stays clear of the controls while they are shown. */
export const overlayStyle = styleSheet(`
  #captions { position: absolute; inset: 0; max-height: calc(100cqw / var(--aspect, 0.01)); margin: auto; container-type: size; pointer-events: none; direction: ltr }
  #captions > div { position: absolute; inset: 10% 0; width: 32ch; margin: auto; display: flex; flex-direction: column; font: min(max(4.5cqh, 13px), 4.8cqw)/1.18 ui-monospace, monospace }
  #stage:not(.idle, .bare) #captions > div { bottom: max(10%, 68px) }
  #captions span { align-self: start; white-space: pre; color: #fff; background: #000c }
`);

const ROWS = 15;

export class Overlay {
  #grid = make("div", { part: "captions" });
  element = make("div", { id: "captions" }, this.#grid);
  #drawn = "[]";

  /** @param {number[]} size of the picture; zeros = unknown */
  fit([width, height]) {
    if (height > 0) this.element.style.setProperty("--aspect", String(width / height));
  }

  /** Empty rows share the room that is left, so lines never overlap, whatever their font. @param {import("./decoder.js").Line[]} lines */
  draw(lines) {
    const wanted = JSON.stringify(lines);
    if (wanted === this.#drawn) return;
    this.#drawn = wanted;
    this.#grid.replaceChildren(...Array.from({ length: ROWS }, (_, row) => {
      const line = lines.find((l) => l.row === row), element = line ? make("span", { part: "caption" }, line.text) : make("div");
      Object.assign(element.style, line ? { marginLeft: `${line.column}ch` } : { flex: "1" });
      return element;
    }));
  }
}

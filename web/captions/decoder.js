// Turns the pairs of one channel into the lines that are on the screen.

import { channelFilter } from "./channels.js";

/** A line of text, and where it begins in the grid of 15 rows and 32 columns. @typedef {{ row: number, column: number, text: string }} Line */

/** Milliseconds without data after which a caption is hidden: the command to erase it may have been in video that was skipped. */
const TIMEOUT = 16_000;

export class Decoder {
  /** The timestamp up to which it has decoded, in milliseconds. */
  position = -Infinity;
  #parser;
  #accepts;
  #lines = /** @type {Line[]} */ ([]);
  #updated = -Infinity;

  /** @param {new (field: number, first: any, second: any) => any} Parser the library's Cta608Parser @param {string} channel */
  constructor(Parser, channel) {
    const output = { newCue: (/** @type {number} */ _from, /** @type {number} */ _to, /** @type {any} */ screen) => { this.#lines = linesOf(screen); } };
    this.#parser = new Parser(1, output, output);
    this.#accepts = channelFilter(channel);
  }

  /** Decodes up to a timestamp, and returns what is shown then. @param {import("./history.js").History} history @param {number} pts */
  advance(history, pts) {
    for (const packet of history.between(this.position, pts)) {
      const bytes = packet.pairs.filter(this.#accepts).flatMap(([, ...pair]) => pair);
      if (bytes.length > 0) this.#decode(packet.pts, bytes);
    }
    this.position = pts;
    return pts - this.#updated < TIMEOUT ? this.#lines : [];
  }

  /** @param {number} pts @param {number[]} bytes */
  #decode(pts, bytes) {
    try {
      this.#parser.addData(pts / 1000, bytes);
    } catch (err) { // it throws when the cursor leaves its grid
      console.warn("captions:", err);
      this.#parser.reset();
    }
    // addData reports a caption only when it ends. cueSplitAtTime reports the one that is shown, if there is one.
    this.#lines = [];
    this.#parser.cueSplitAtTime(pts / 1000);
    this.#updated = pts;
  }
}

/** @param {{ rows: { getTextString(): string }[] }} screen @returns {Line[]} */
function linesOf(screen) {
  return screen.rows.flatMap((characters, row) => {
    const text = characters.getTextString(), column = text.search(/\S/);
    return column < 0 ? [] : [{ row, column, text: text.trim() }];
  });
}

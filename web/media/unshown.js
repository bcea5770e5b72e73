// Follows the frames that a decoder has been given and that are not on the screen yet. It tells what a device fails to show from
// what the network brings too late. No clock: times and timestamps are given, in milliseconds.

/** How many frames are remembered: ten seconds at 60 a second. */
const MOST = 600;

/** A shorter step between two frames on the screen is smooth, whatever was left out: the video has more frames than the display. */
const SMOOTH = 45;

/** A position that gains so much on the clock has jumped to catch up. */
const JUMP = 300;

export class Unshown {
  /** Frames that came in time and were passed over. */
  dropped = 0;
  #frames = /** @type {Map<number, boolean>} */ (new Map()); // by timestamp: whether it came in time
  #shown = -Infinity;
  #lead = Infinity; // of the position over the clock, at the last frame

  /** @param {number} pts @param {number | null} position the timestamp that is due */
  put(pts, position) {
    const key = Math.round(pts); // renditions differ in their timescales
    if (key > this.#shown && this.#frames.size < MOST && !this.#frames.has(key)) this.#frames.set(key, position !== null && pts > position);
  }

  /** @param {number} now @param {number} pts @param {number} position */
  shown(now, pts, position) {
    const key = Math.round(pts), lead = position - now, counts = key - this.#shown > SMOOTH && lead - this.#lead < JUMP;
    for (const [other, inTime] of this.#frames) {
      if (other <= key) this.#frames.delete(other);
      if (other < key && inTime && counts) this.dropped++;
    }
    this.#shown = key;
    this.#lead = lead;
  }

  /** How much video is here, is due, and has not been shown. @param {number | null} position */
  overdue(position) {
    const due = [...this.#frames.keys()].filter((pts) => pts <= (position ?? -Infinity));
    return due.length > 0 ? Math.max(...due) - Math.min(...due) : 0;
  }

  /** The timestamps begin anew. */
  clear() {
    this.#frames.clear();
    this.#shown = -Infinity;
    this.#lead = Infinity;
  }
}

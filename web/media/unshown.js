// Follows the frames that a decoder has been given and that are not on the screen yet. It tells what a device fails to show from
// what the network brings too late. No clock: times and timestamps are given, in milliseconds.

/** How many frames are remembered: ten seconds at 60 a second. */
const MOST = 600;

/** A shorter step between two frames on the screen is smooth, whatever was left out: the video has more frames than the display. */
const SMOOTH = 45;

/** A position that gains so much on the clock has jumped, and a picture that is so far behind it has to catch up. */
const JUMP = 300;

export class Unshown {
  /** Frames that came in time and were passed over, except to catch up. */
  dropped = 0;
  #frames = /** @type {Map<number, number>} */ (new Map()); // by timestamp: when it came; Infinity = too late
  #shown = -Infinity;
  #lead = -Infinity; // of the position over the clock, at the last frame
  #backlog = -Infinity; // how far the last frame was behind the position; -Infinity = the picture is not catching up

  /** @param {number} now @param {number} pts @param {number | null} position the timestamp that is due */
  put(now, pts, position) {
    const key = Math.round(pts); // renditions differ in their timescales
    if (key <= this.#shown || this.#frames.size >= MOST || this.#frames.has(key)) return;
    this.#frames.set(key, position !== null && pts > position ? now : Infinity);
  }

  /** The picture catches up after a jump or a frame that came late, for as long as it gains on the position. A device that is too
   * slow does not gain. @param {number} now @param {number} pts @param {number} position */
  shown(now, pts, position) {
    const key = Math.round(pts), lead = position - now, behind = position - pts;
    // The position follows the past frames with which a subscription begins, so only a later lead shows that they were late.
    const inTime = (/** @type {number} */ frame) => frame > (this.#frames.get(frame) ?? Infinity) + lead;
    const catchesUp = lead - this.#lead >= JUMP || behind < this.#backlog, counts = key - this.#shown > SMOOTH && !catchesUp;
    this.#backlog = catchesUp || behind >= JUMP && !inTime(key) ? behind : -Infinity;
    for (const other of this.#frames.keys()) {
      if (other < key && counts && inTime(other)) this.dropped++;
      if (other <= key) this.#frames.delete(other);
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
    this.#shown = this.#lead = this.#backlog = -Infinity;
  }
}

// Decides which media time the viewer has reached: that of the frame on screen or, without frames, that of the audio.
// It counts beats instead of reading a clock, so that a busy page waits for its next frame. Times are in milliseconds.

/** How often beat is called. */
export const BEAT = 20;

/** After so long without a frame the video counts as standing still, as slides do: at first, and later. */
const STARTING = 3000, STILL = 500;

/** A frame that is further from the position is left over from before a seek or a takeover. */
const STALE = 1500;

/** A frame that is further behind the position is from before a long pause, and says nothing of where the viewer is. */
const OUTDATED = 30_000;

/** position: what the engine plays, null = nothing; limit: how far media has arrived; video: frames are expected.
 * @typedef {{ position: number | null, limit: number, video: boolean }} Progress */

export class Playhead {
  #frame = /** @type {number | null} */ (null);
  #still = 0; // for how long the engine has played without a frame
  #position = -Infinity; // at the last beat

  /** @param {number} pts of a frame that has gone on screen @param {number | null} position */
  shown(pts, position) {
    if (position === null || Math.abs(pts - position) > STALE) return;
    this.#frame = pts;
    this.#still = 0;
  }

  /** @param {Progress} progress */
  beat({ position }) {
    if (position === null) return;
    const jumped = Math.abs(position - this.#position) > STILL; // then a frame is about to follow
    this.#still = jumped ? 0 : this.#still + BEAT;
    this.#position = position;
  }

  /** null: the viewer has seen and heard nothing yet, or nothing plays. @param {Progress} progress */
  time({ position, limit, video }) {
    if (position === null) return null;
    const heard = Math.min(position, limit), frame = this.#frame;
    const stands = frame === null ? this.#still >= STARTING : this.#still >= STILL && heard - frame > STILL;
    if (!video || stands) return heard;
    return frame !== null && heard - frame > OUTDATED ? null : frame;
  }
}

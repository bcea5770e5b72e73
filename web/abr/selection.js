// Which video plays: what the viewer has chosen, and what the line carries. The live broadcast and its recordings share one
// Selection, so both hold across a pause or a seek.

import { within } from "./ladder.js";
import { AdaptiveBitrate } from "./rule.js";

/** @type {import("./rule.js").Decision} */
const NO_VIDEO = { play: 0, trial: -1, limited: false, slow: false };

export class Selection {
  /** The rendition that the viewer has chosen, which need not be on offer; null = automatic. */
  chosen = /** @type {import("./ladder.js").Step | null} */ (null);
  /** Whether the viewer has chosen audio alone. */
  audioOnly = false;
  /** Whether nobody can see the video. */
  hidden = false;
  /** Whether the line is too slow for the lowest rendition, or for the one that the viewer has chosen. */
  slow = false;
  /** Tells the size of the player in device pixels, and whether it can be heard. */
  viewer = () => ({ size: [0, 0], audible: true });
  #rule = new AdaptiveBitrate();

  /** Whether video is to be received at all.
   * @param {{ needed: boolean, audio: boolean }} facts needed: playback stops without video; audio: there is some */
  wantsVideo({ needed, audio }) {
    return !(this.hidden && !needed || this.audioOnly && audio);
  }

  /** Call it at least ten times a second. The ladder may be empty.
   * @param {number} now in milliseconds @param {Omit<import("./rule.js").Facts, "size" | "audible" | "fixed">} facts */
  decide(now, facts) {
    const fixed = this.#fixed(facts.ladder);
    const decision = facts.ladder.length > 0 ? this.#rule.decide(now, { ...facts, ...this.viewer(), fixed }) : NO_VIDEO;
    this.slow = decision.slow;
    return decision;
  }

  /** The index of the chosen rendition, or of the one that stands in for it; -1 = automatic. @param {import("./ladder.js").Step[]} ladder */
  indexIn(ladder) {
    return Math.min(this.#fixed(ladder), ladder.length - 1);
  }

  /** The choice as the rule takes it. While the rendition is absent, the best that is no larger stands in. If all are larger, the
   * index is beyond the ladder: the rule then plays the lowest, and may drop it. @param {import("./ladder.js").Step[]} ladder */
  #fixed(ladder) {
    const { chosen } = this;
    if (!chosen) return -1;
    const step = ladder.find(({ name }) => name === chosen.name) ?? ladder.find((other) => within(other, chosen));
    return step ? ladder.indexOf(step) : ladder.length;
  }

  /** Whether the line is known to carry none of some renditions. @param {import("./ladder.js").Step[]} ladder */
  excludes(ladder) {
    return this.#rule.excludes(ladder);
  }
}

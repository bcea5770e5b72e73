// Keeps the newest groups of a live track. A recording has the same groups, so a pause goes on from these while it fetches the rest.

/** How many frames are kept, and how many bytes: about 40 s of audio. */
const FRAMES = 2000, BYTES = 4 << 20;

/** The first frames of a group. complete: it has no others. @typedef {{ payloads: Uint8Array[], complete: boolean }} RecentGroup */

export class RecentGroups {
  #groups = /** @type {Map<number, RecentGroup>} */ (new Map()); // by number, in the order of their arrival
  #frames = 0;
  #bytes = 0;

  /** @param {number} sequence */
  get(sequence) {
    return this.#groups.get(sequence);
  }

  /** A frame has arrived. Two sessions may bring the same one. Of a group that exceeds the bounds alone, the beginning is kept.
   * @param {number} sequence of its group @param {number} index within that @param {Uint8Array} payload */
  add(sequence, index, payload) {
    const group = this.#groups.get(sequence) ?? { payloads: [], complete: false };
    if (index !== group.payloads.length || !this.#makeRoom(payload.length, group)) return;
    this.#groups.set(sequence, group);
    group.payloads.push(payload.slice()); // a view would keep the whole buffer behind it
    this.#frames++;
    this.#bytes += payload.length;
  }

  /** A group has ended. @param {number} sequence @param {number} frames how many it had */
  end(sequence, frames) {
    const group = this.#groups.get(sequence);
    if (group?.payloads.length === frames) group.complete = true;
  }

  /** Drops the oldest groups until another frame fits, and returns whether it does. @param {number} bytes @param {RecentGroup} kept */
  #makeRoom(bytes, kept) {
    const fits = () => this.#frames < FRAMES && this.#bytes + bytes <= BYTES;
    for (const [sequence, group] of this.#groups) {
      if (fits()) break;
      if (group === kept) continue;
      this.#groups.delete(sequence);
      this.#frames -= group.payloads.length;
      for (const { length } of group.payloads) this.#bytes -= length;
    }
    return fits();
  }
}

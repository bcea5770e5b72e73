// Keeps the caption data of recent video, and returns it once and in presentation order, although frames come in decoding order
// and renditions overlap at a switch. Times are timestamps in milliseconds.

/** @typedef {{ pts: number, pairs: import("./sei.js").Pair[] }} Packet the data of one frame */

/** What has come of one rendition since a key frame. @typedef {{ from: number, to: number, keySize: number, packets: Packet[] }} Group */

/** How far from the newest key frame groups are kept, how many at most, and how many packets of each. The oldest are evicted. */
const KEPT = 60_000, MAX_GROUPS = 600, MAX_PACKETS = 2000;

export class History {
  /** Counts the times that it has started over. */
  epoch = 0;
  #groups = /** @type {Group[]} */ ([]);
  #open = /** @type {WeakMap<object, Group>} */ (new WeakMap()); // by rendition
  #interrupted = false;

  /** What follows may be of another publisher or time. The history stays if it has the next key frame, as after a pause. */
  interrupt() {
    this.#interrupted = true;
    this.#open = new WeakMap();
  }

  /** Starts a group. @param {object} rendition @param {number} pts @param {number} keySize of its key frame, in bytes */
  begin(rendition, pts, keySize) {
    if (this.#interrupted && !this.#groups.some((g) => g.from === pts && g.keySize === keySize)) {
      this.#groups = [];
      this.epoch++;
    }
    this.#interrupted = false;
    const group = { from: pts, to: pts, keySize, packets: [] };
    this.#groups = [...this.#groups.filter((g) => Math.abs(pts - g.to) < KEPT), group].slice(-MAX_GROUPS);
    this.#open.set(rendition, group);
  }

  /** Takes every frame, also one without pairs. @param {object} rendition @param {Packet} packet */
  add(rendition, packet) {
    const group = this.#open.get(rendition);
    if (!group) return;
    group.to = Math.max(group.to, packet.pts);
    if (packet.pairs.length > 0 && group.packets.push(packet) > MAX_PACKETS) group.packets.shift();
  }

  /** The packets after one time, up to another. Where groups overlap, the one that reaches furthest counts: the other may have been
   * cut short before its B-frames. @param {number} after @param {number} until */
  between(after, until) {
    const groups = this.#groups.filter((g) => g.to > after && g.packets.length > 0).sort((a, b) => b.to - a.to);
    const packets = [];
    let covered = Infinity; // from here on
    for (const group of groups) {
      packets.push(...group.packets.filter(({ pts }) => pts > after && pts <= until && pts < covered));
      covered = Math.min(covered, group.from, ...group.packets.map(({ pts }) => pts)); // an open GOP has frames before its key frame
    }
    return packets.sort((a, b) => a.pts - b.pts);
  }
}

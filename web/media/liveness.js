// Tells a transcoder that has stopped from a still picture, which sends no frames either. While a rendition brings nothing, the
// player listens for the next group of its source. Times are in milliseconds.

/** How long a rendition may bring nothing: before its first frame, and later. */
const STARTING = 5000, STARVED = 2000;

/** After how long without a byte the source is listened to, and by how much a rendition may trail a group of it. */
const QUIET = 500, TRAIL = 1000;

export class Liveness {
  #quiet = 0; // for how long nothing has arrived
  #trailing = /** @type {number | null} */ (null); // for how long the source has been ahead
  #listening = /** @type {AbortController | null} */ (null);
  #listen;

  /** @param {(signal: AbortSignal) => Promise<boolean>} listen resolves with whether the source has begun another group */
  constructor(listen) {
    this.#listen = listen;
  }

  /** Bytes have arrived, or the subscription is over. */
  reset() {
    this.#listening?.abort();
    this.#quiet = 0;
    this.#trailing = this.#listening = null;
  }

  /** Time has passed without a byte. Returns whether the rendition has stopped.
   * @param {number} passed @param {boolean} begun it has brought a frame */
  quiet(passed, begun) {
    this.#quiet += passed;
    if (!begun) return this.#quiet > STARTING;
    if (this.#quiet >= QUIET && !this.#listening) this.#awaitSource();
    if (this.#trailing === null) return false;
    this.#trailing += passed;
    return this.#quiet > STARVED && this.#trailing >= TRAIL;
  }

  async #awaitSource() {
    const { signal } = this.#listening = new AbortController();
    const moved = await this.#listen(signal).catch(() => false);
    if (signal.aborted) return;
    if (moved) this.#trailing = 0;
    else this.reset(); // the subscription has broken off, and is made again
  }
}

/** Resolves with whether a track has begun a later group than one. Of that group it takes only the header.
 * @param {import("../moq.js").Session} session @param {string} broadcast @param {string} name
 * @param {{ after: number, signal: AbortSignal }} options after: -1 = the group that is its newest now */
export async function nextGroup(session, broadcast, name, { after, signal }) {
  const track = await session.subscribe(broadcast, name, { priority: 0, start: after < 0 ? -1 : after + 1 });
  if (signal.aborted) track.close();
  signal.addEventListener("abort", () => track.close());
  for await (const group of track) {
    group.close();
    if (after < 0) after = group.sequence;
    if (group.sequence > after) return true;
  }
  return false;
}

// The groups that a publisher keeps for relays that ask later, or again. Times are in milliseconds.

/** How many of the newest groups are kept, whatever their age and size. */
const FEWEST = 2;

/** The bytes that a group and a frame count for besides their payload. */
const GROUP_OVERHEAD = 256, FRAME_OVERHEAD = 128;

/** @template {{ frames: { payload: Uint8Array }[] }} Group */
export class History {
  /** The oldest first. */
  groups = /** @type {Group[]} */ ([]);
  #closed = /** @type {{ bytes: number, at: number }[]} */ ([]); // for each group but the newest: when the next began
  #bytes = 0;
  #maxAge;
  #maxBytes;

  /** @param {number} maxAge how long a group is kept once the next has begun @param {number} maxBytes */
  constructor(maxAge, maxBytes) {
    this.#maxAge = maxAge;
    this.#maxBytes = maxBytes;
  }

  /** Adds a group, after which the one before does not grow any more. @param {number} now @param {Group} group */
  add(now, group) {
    const before = this.groups.at(-1);
    if (before) {
      const bytes = before.frames.reduce((sum, { payload }) => sum + payload.length + FRAME_OVERHEAD, GROUP_OVERHEAD);
      this.#closed.push({ bytes, at: now });
      this.#bytes += bytes;
    }
    this.groups.push(group);
    while (this.groups.length > FEWEST && (this.#bytes > this.#maxBytes || now - this.#closed[0].at >= this.#maxAge)) {
      this.#bytes -= this.#closed[0].bytes;
      this.#closed.shift();
      this.groups.shift();
    }
  }
}

// What the arrival of frames and bytes says about a line. No clock: times are given, in milliseconds.

/** A subscription is late while its frames take so much longer than the fastest of the last one or two MEMORY. */
const LATE = 200, MEMORY = 10_000;

/** A larger step between two timestamps is a gap. A bitrate is the mean of so much media, at least and at most. */
const GAP = 250, SHORTEST = 1900, LONGEST = 16_000;

/** Without a byte for so long a line is stalled, or out. After an outage it needs a while to catch up. */
const STALL = 300, OUTAGE = 1000, RECOVERY = 1500;

/** How far back a throughput can be told. */
const HISTORY = 5000;

/** The frames of one subscription. */
export class Arrivals {
  /** When the first frame began to arrive. */
  began = Infinity;
  /** When the newest group began to arrive. The first does not count: it can be as old as a key frame interval. */
  groupBegan = -Infinity;
  /** The timestamp at which the newest group begins, and how long the one before lasted; 0 = unknown. */
  keyFrame = -Infinity;
  interval = 0;
  /** Since when all frames have been late, and when a new frame, or part of one, last arrived. */
  lateSince = Infinity;
  heard = -Infinity;
  /** When the last two groups were given up. */
  misses = [-Infinity, -Infinity];
  #first = 0; // timestamp
  #newest = -Infinity; // timestamp of a whole frame
  #completed = 0; // when that arrived
  #skipped = 0; // media at the end of groups that were overtaken
  #delay = 0; // of the newest frame, plus the unknown offset of the publisher's clock
  #least = [Infinity, Infinity]; // delay, in this span and the one before
  #span = -Infinity; // when it began
  #bytes = 0;
  #duration = 0; // of the media in those bytes

  /** A frame has begun to arrive, and is not complete. @param {number} now @param {number} pts */
  receiving(now, pts) {
    if (pts < this.#newest - MEMORY) this.#newest = -Infinity; // the publisher's clock has gone back
    if (pts <= this.#newest) return; // reordered, or of a group that was overtaken
    if (this.began > now) [this.began, this.#first] = [now, pts];
    if (now - this.#span > MEMORY) [this.#least, this.#span] = [[Infinity, this.#least[0]], now];
    if (pts - this.#newest > GAP && now - this.heard >= OUTAGE) this.lateSince = Infinity; // a still picture was not late meanwhile
    this.heard = now;
    this.#delay = now - pts;
    if (this.lag > MEMORY) this.#least.fill(Infinity);
    this.#least[0] = Math.min(this.#least[0], this.#delay);
    this.lateSince = this.lag > LATE ? Math.min(this.lateSince, now) : Infinity;
  }

  /** A frame has arrived. @param {number} now @param {number} pts @param {number} bytes @param {boolean} first of its group */
  frame(now, pts, bytes, first) {
    this.receiving(now, pts);
    if (first && this.keyFrame > -Infinity) this.groupBegan = now;
    if (first && pts > this.#newest) {
      this.interval = pts > this.keyFrame && this.keyFrame > -Infinity ? pts - this.keyFrame : 0;
      this.keyFrame = pts;
    }
    if (pts - this.#newest <= GAP) this.#duration += Math.max(0, pts - this.#newest);
    else if (first) this.#skipped += Math.max(0, pts - Math.max(this.#newest, this.#first) - (now - Math.max(this.#completed, this.began)));
    if (pts > this.#newest) [this.#newest, this.#completed] = [pts, now];
    this.#bytes += bytes;
    if (this.#duration > LONGEST) [this.#bytes, this.#duration] = [this.#bytes / 2, this.#duration / 2];
  }

  /** A group was given up. @param {number} now */
  missed(now) {
    this.misses = [this.misses[1], now];
  }

  /** The frames so far count as on time, and so does the next. */
  rebase() {
    this.#least.fill(Infinity);
    this.lateSince = Infinity;
  }

  /** For how long frames have kept arriving late, counted from a time on. Frames that were never sent are not late.
   * @param {number} now @param {number} from */
  lateFor(now, from) {
    return now - this.heard < STALL ? this.heard - Math.max(this.lateSince, from) : 0;
  }

  /** When the fastest frame arrived, less its timestamp. */
  get offset() {
    return Math.min(...this.#least);
  }

  /** By how much the newest frame took longer than the fastest. */
  get lag() {
    return Math.max(0, this.#delay - this.offset);
  }

  /** How much media has arrived. A gap before a group counts only for as long as it took, as between slides. */
  get progress() {
    return this.#newest - this.#first - this.#skipped;
  }

  /** In bit/s; 0 = not known yet. */
  get bitrate() {
    return this.#duration < SHORTEST ? 0 : (8000 * this.#bytes) / this.#duration;
  }
}

/** The bytes of all subscriptions. While frames are late, their rate is the line's capacity. */
export class Throughput {
  #samples = /** @type {{ at: number, total: number }[]} */ ([]);
  #total = 0;
  #heard = Infinity;
  /** When the last outage is over for good. A lower bitrate does not help against one. */
  recovered = -Infinity;

  /** @param {number} now @param {number} bytes since the last call */
  add(now, bytes) {
    this.#samples.push({ at: now, total: this.#total += bytes });
    while (this.#samples[0].at < now - HISTORY) this.#samples.shift();
    if (bytes === 0) return;
    if (now - this.#heard >= OUTAGE) this.recovered = now + RECOVERY;
    this.#heard = now;
  }

  /** Whether anything arrives. @param {number} now */
  flowing(now) {
    return now - this.#heard < STALL;
  }

  /** The mean from a time on, in bit/s. @param {number} time */
  since(time) {
    const first = this.#samples.find(({ at }) => at >= time), last = this.#samples.at(-1);
    return first && last && last.at > first.at ? (8000 * (last.total - first.total)) / (last.at - first.at) : 0;
  }
}

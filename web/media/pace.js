// Decides how far behind the newest frame a player stays: as little as lets nearly all frames come in time.

/** Frames that are remembered, in milliseconds and in number. */
const MEMORY = 10_000, MOST = 2000;

/** The share of frames that are to come in time. */
const SHARE = 0.95;

/** Milliseconds: a frame that is so much off belongs to another time, not to a slow network. */
const LEAP = 5000;

/** Milliseconds that a decoder is waited for. One that takes longer does not keep up, however long the player waits. */
const PATIENCE = { sound: 2000, picture: 500 };

/** Milliseconds: what a frame takes from its coming to the screen, by how much less a second the delay becomes, and from where
 * on that would take too long: then the player jumps. */
const WORK = 33, RELAX = 33, FAR = 1000;

/** A subscription begins with frames of the past. It has caught up when its frames have come with so much delay more than the
 * fastest of them, for so long; in milliseconds. */
const NEAR = 50, SETTLED = 500;

/** Milliseconds. A delay that grows at once is heard as a gap. So after WARM_UP only audio makes it do that: when it is UNDERRUN
 * late, which has left that gap anyway. Everything else makes it grow as gently as it shrinks. On a line with room,
 * one HICCUP is not worth the latency. */
const WARM_UP = 3000, UNDERRUN = 200, HICCUP = MEMORY * (1 - SHARE);

/** Milliseconds: so long a pause is an outage, unless there are several within MEMORY. What it has held up is not waited for if
 * it comes within BACKLOG. */
const OUTAGE = 1500, BACKLOG = 1500;

/** Milliseconds. While frames have come on time so recently, one that is a LEAP late belongs to a subscription that has to catch up
 * from an old key frame. */
const RECENT = 1000;

export class Pace {
  #ways = /** @type {Map<unknown, { at: number, late: number }[]>} */ (new Map());
  #base = Infinity; // the least of what is remembered
  #target = 0;
  #looked = -Infinity;
  /** Milliseconds that the tracks ask for by themselves. */
  hold = 0;
  /** Milliseconds that the page asks for. */
  buffer = 0;
  /** Milliseconds to build up gently, because the line is at its limit. */
  reserve = 0;
  #audio = { ways: /** @type {Set<unknown>} */ (new Set()), began: Infinity, pts: -Infinity };
  #came = Infinity; // when the last frame did
  #resumed = -Infinity; // when the last pause ended
  #backlog = -Infinity; // until when late frames are an outage's

  /** A frame has come. Returns whether the position has gone back for it. @param {number} now @param {number} pts in milliseconds, as now
   * @param {unknown} [way] the subscription that brought it @param {boolean} [audio] */
  came(now, pts, way, audio = false) {
    const off = this.#base === Infinity ? 0 : now - pts - this.#base, leap = LEAP + this.buffer;
    if (off > leap && now - this.#came < RECENT && this.#audio.ways.size > 0 && !this.#audio.ways.has(way)) return false;
    if (Math.abs(off) > leap) this.#forget();
    if (now - this.#came >= OUTAGE) {
      if (now - this.#resumed > MEMORY && now - this.#audio.began > WARM_UP) this.#backlog = now + BACKLOG;
      this.#resumed = now;
    }
    this.#came = now;
    this.#note(now, pts, way);
    return audio && this.#heard(now, pts, way);
  }

  /** Rebuffers after an underrun, so that late audio is played. @param {number} now @param {number} pts @param {unknown} way */
  #heard(now, pts, way) {
    const audio = this.#audio, needed = now - pts - this.#base + WORK;
    audio.ways.add(way).add("sound");
    audio.began = Math.min(audio.began, now);
    if (pts <= audio.pts) return false;
    audio.pts = pts;
    const missing = needed - this.#target, tolerated = this.reserve > 0 ? UNDERRUN : HICCUP;
    if (now - audio.began <= WARM_UP || now < this.#backlog || missing < tolerated || missing > OUTAGE) return false;
    this.#target = needed;
    return true;
  }

  /** What has come is decoded, which may take longer than the way. @param {number} now @param {number} pts
   * @param {"sound" | "picture"} decoder */
  decoded(now, pts, decoder) {
    if (Math.abs(now - pts - this.#base) < PATIENCE[decoder]) this.#note(now, pts, decoder);
  }

  #note(now, pts, way) {
    const late = now - pts, list = this.#ways.get(way) ?? [];
    if (now < this.#backlog && late > this.#base + this.#target) return;
    this.#base = Math.min(this.#base, late);
    this.#ways.set(way, list);
    list.push({ at: now, late });
    if (list.length > MOST) list.shift();
  }

  /** How far behind the newest frame we are to be. @param {number} now */
  target(now) {
    const passed = now - this.#looked;
    if (passed < 250) return this.#target;
    this.#looked = now;
    const ways = [...this.#ways.keys()].map((way) => this.#judge(now, way)).filter((way) => way !== null);
    if (ways.length === 0) return this.#target;
    this.#base = Math.min(...ways.map((way) => way.least));
    const settled = ways.filter((way) => way.since <= now - SETTLED);
    const counted = settled.length > 0 ? settled : ways, audio = counted.filter((way) => way.audio);
    const audioLeads = audio.length > 0 && this.reserve > 0; // on a line at its limit, video can be late by most of a group
    const awaited = (way) => way.audio || !audioLeads || way.slow - this.#base <= OUTAGE;
    const enough = (list) => Math.max(this.hold, this.buffer - WORK, ...list.filter(awaited).map((way) => way.slow - this.#base)) + WORK;
    const needed = enough(audioLeads || audio.length > 0 && now - this.#audio.began > WARM_UP ? audio : counted);
    const wanted = Math.max(enough(counted), this.reserve), step = (RELAX * Math.min(passed, 1000)) / 1000, less = this.#target - step;
    this.#target = settled.length === 0 || less > wanted + FAR ? wanted : Math.max(needed, less, Math.min(wanted, this.#target + step));
    return this.#target;
  }

  /** What is known of a way: its fastest frame, the slowest but a few, and since when it has caught up. */
  #judge(now, way) {
    const list = this.#ways.get(way);
    while (list[0]?.at < now - MEMORY) list.shift();
    if (list.length === 0) {
      this.#ways.delete(way);
      this.#audio.ways.delete(way);
      return null;
    }
    const least = list.reduce((least, { late }) => Math.min(least, late), Infinity);
    const from = list.findIndex(({ late }) => late <= least + NEAR);
    const late = list.slice(from).map((f) => f.late).sort((a, b) => a - b);
    return { audio: this.#audio.ways.has(way), least, since: list[from].at, slow: late[Math.floor((late.length - 1) * SHARE)] };
  }

  /** The timestamp that is to be on the screen now, in milliseconds; null: nothing has come. @param {number} now */
  position(now) {
    return this.#base === Infinity ? null : now - this.#base - this.target(now);
  }

  /** A subscription has ended because it was too slow: nothing has to wait for it. @param {unknown} way */
  drop(way) {
    this.#ways.delete(way);
  }

  /** Another publisher: what was learnt does not hold. */
  restart() {
    this.hold = 0;
    this.#forget();
  }

  #forget() {
    this.#ways.clear();
    this.#audio = { ways: new Set(), began: Infinity, pts: -Infinity };
    this.#backlog = -Infinity;
    this.#base = Infinity;
    this.#target = 0;
    this.#looked = -Infinity;
  }
}

/** The share of what a decoder took lately that counts when it takes less. */
const FORGET = 0.1;

/** Measures how long a decoder takes, one frame at a time. */
export class Stopwatch {
  #probe = /** @type {{ pts: number, at: number } | null} */ (null);
  /** Milliseconds from its input to its output. */
  takes = 0;

  /** A frame goes into the decoder. @param {number} now @param {number} pts */
  start(now, pts) {
    this.#probe ??= { pts, at: now };
  }

  /** A frame has come out. Returns whether it was the one that is measured. @param {number} now @param {number} pts */
  stop(now, pts) {
    if (!this.#probe || pts < this.#probe.pts) return false;
    const took = now - this.#probe.at, measured = pts === this.#probe.pts;
    this.takes = Math.max(took, this.takes + (took - this.takes) * FORGET);
    this.#probe = null;
    return measured;
  }

  /** What is in the decoder may never come out. */
  reset() {
    this.#probe = null;
  }
}

// Follows what a viewer gets to see, in the terms of CMCD version 2 (CTA-5004-B). No clock: times are given, in milliseconds.

/** A stall is a time without a new frame of at least GAP, and of FACTOR times the usual one: slides come slowly. Until
 * STEADY frames have told the usual one, it is UNSTEADY. */
const GAP = 500, FACTOR = 4, STEADY = 10, UNSTEADY = 3000;

/** A page that has not run for so long was asleep, not busy. */
const ASLEEP = 10_000;

/** Time between two reports while somebody watches: when all is well, and during a stall, whose cause can change. */
const INTERVAL = 10_000, STALL_INTERVAL = 2000;

/** Values of the key sta: starting, playing, seeking, rebuffering, paused, ended, fatal error, quit, preloading.
 * @typedef {"s" | "p" | "k" | "r" | "a" | "e" | "f" | "q" | "d"} PlayState */

/** @typedef {object} Facts
 * @property {PlayState | null} halt why no frame is due; null = frames are
 * @property {boolean} hidden nobody can see the player
 * @property {string} source changes when other media is to be shown, which takes a moment as a seek does
 * @property {boolean} starved the player has given up video because the line is too narrow
 * @property {number} progress changes whenever the viewer gets something new
 * @property {number} buffer how much media is there to be shown
 * @property {number} dropped frames that the device has failed to show; it can start anew */

/** @typedef {{ e: "ps" | "b" | "t", sta: PlayState, bg: boolean, bl: number, bsa: number, bsda: number, dfa: number, msd?: number }} Report */

export class Experience {
  #report;
  #state = /** @type {PlayState | null} */ (null);
  #facts = /** @type {Facts | null} */ (null);
  #ran = 0; // when the last update was
  #reported = 0; // and the last report
  #started = /** @type {number | null} */ (null); // since when the first frame is awaited
  #played = false;
  #frame = /** @type {number | null} */ (null); // when the last one was shown; null = the first after a halt is awaited
  #usual = 0;
  #gaps = 0; // that #usual comes from
  #buffer = Infinity; // the lowest since the last report in a stall
  #stalls = 0;
  #stalled = 0;
  #dropped = 0;

  /** @param {(report: Report) => void} report */
  constructor(report) {
    this.#report = report;
  }

  /** Call it for each frame that is shown, and several times a second. @param {number} now @param {Facts} facts */
  update(now, facts) {
    const before = this.#facts ?? facts, blocked = now - this.#ran;
    const unwatched = facts.halt !== null || facts.hidden || before.hidden || facts.source !== before.source || blocked >= ASLEEP;
    if (this.#frame !== null && blocked < ASLEEP && (!unwatched || this.#state === "r")) this.#watch(now, facts, before);
    this.#facts = facts;
    this.#ran = now;
    if (unwatched) this.#frame = null;
    if (facts.halt || facts.hidden) this.#started = null;
    else this.#started ??= now;

    if (facts.halt) this.#enter(now, facts.halt);
    else if (facts.hidden) this.#enter(now, this.#played ? "p" : "s");
    else if (!unwatched && facts.progress !== before.progress) this.#show(now);
    else if (this.#frame === null && facts.starved) this.#frame = now;
    else if (this.#frame === null) this.#enter(now, this.#played ? "k" : "s");

    if (facts.hidden !== before.hidden) this.#tell(now, "b");
    const interval = this.#state === "r" ? STALL_INTERVAL : INTERVAL;
    if (!facts.halt && !facts.hidden && now - this.#reported >= interval) this.#tell(now, "t");
  }

  /** Counts the time since the last update, in which frames were due. @param {number} now @param {Facts} facts @param {Facts} before */
  #watch(now, facts, before) {
    const frozen = now - Number(this.#frame), blocked = now - this.#ran;
    this.#dropped += Math.max(facts.dropped - before.dropped, 0);
    if (frozen < this.#limit) return;
    // While a page is too busy to run, its media waits unread in the browser.
    this.#buffer = Math.min(this.#buffer, blocked >= GAP ? Math.max(blocked, facts.buffer) : facts.buffer);
    if (this.#state === "r") {
      this.#stalled += blocked;
      return;
    }
    this.#stalls++;
    this.#stalled += frozen;
    this.#enter(now, "r");
  }

  /** The shortest stall. */
  get #limit() {
    return this.#gaps < STEADY ? UNSTEADY : Math.max(GAP, FACTOR * this.#usual);
  }

  /** @param {number} now */
  #show(now) {
    if (this.#frame !== null) {
      const gap = Math.min(now - this.#frame, this.#limit);
      this.#usual = this.#gaps++ < STEADY ? Math.max(this.#usual, gap) : this.#usual + (gap - this.#usual) / 8;
    }
    this.#frame = now;
    this.#enter(now, "p", this.#played ? undefined : now - Number(this.#started));
    this.#played = true;
  }

  /** @param {number} now @param {PlayState} state @param {number} [msd] the time to the first frame */
  #enter(now, state, msd) {
    if (state === this.#state) return;
    this.#state = state;
    this.#tell(now, "ps", msd);
  }

  /** @param {number} now @param {Report["e"]} e @param {number} [msd] */
  #tell(now, e, msd) {
    const sta = this.#state ?? "s", { hidden = false, buffer = 0 } = this.#facts ?? {};
    const bl = sta === "r" && this.#buffer < Infinity ? this.#buffer : buffer;
    this.#reported = now;
    this.#buffer = Infinity;
    this.#report({ e, sta, bg: hidden, bl, bsa: this.#stalls, bsda: this.#stalled, dfa: this.#dropped, msd });
  }
}

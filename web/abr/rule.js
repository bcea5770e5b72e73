// Adaptive bitrate for live video. No clock and no network: times are given, in milliseconds. Rates are in bit/s.
//
// Live media arrives no faster than it is made, so throughput shows capacity only while the line is full.
// Down: when video is late, the line is full, and the rule takes the best step that fits its throughput.
// Up: a trial fills it for a moment, by receiving the next step beside the one that plays, at a lower priority.

import { Throughput } from "./arrivals.js";
import { bestForSize, bitrateOf } from "./ladder.js";

/** The share of the capacity that a step may take when it is chosen. It is kept for as long as it fits at all. */
const HEADROOM = 0.85;

/** Video that is late for BRIEF is too much if throughput says so too, and after LASTING anyway. One lost packet delays
 * several frames, but those behind them are on time again. Two missed groups within MISSES count like BRIEF. */
const BRIEF = 400, LASTING = 2500, MISSES = 6000;

/** Throughput is measured over so long at least. */
const SAMPLE = 800;

/** A trial begins within `start` of a group's beginning, so that it brings little of the past. It waits for its first byte up
 * to `timeout`, as a transcoder may have to start, and ends early if audio lags by `harm`. Its queue is gone after `drain`. */
const TRIAL = { start: 300, shortest: 1000, longest: 1500, timeout: 3000, harm: 300, drain: 1000 };

/** The wait for a trial doubles from `first` to `usual`. It grows up to `longest` while trials mislead: their step fails
 * within `relapse`, or within `longest` on a line that still has the share SIMILAR of what the trial saw. */
const WAIT = { first: 4000, usual: 10_000, longest: 60_000, relapse: 15_000 }, SIMILAR = 0.7;

/** On the lowest step, the beginning of each group is better than no video. Audio plays alone when less than the share
 * `drop` has arrived over `period`, until a trial brings `resume`. */
const PARTIAL = { drop: 0.4, resume: 0.6, period: 4000 };

/** When the steps that fit have vanished, as with their transcoder, their successors are awaited for so long: a step that is
 * known to be too much would cost audio. */
const HANDOVER = 3000;

/** For how long after its last congestion the lowest step counts as too much. */
const STRAINED = 5000;

/** @typedef {import("./ladder.js").Step} Step */
/** @typedef {import("./arrivals.js").Arrivals} Arrivals */

/** @typedef {object} Facts
 * @property {Step[]} ladder not empty
 * @property {number[]} size of the player, see bestForSize
 * @property {number} bytes received since the last decision
 * @property {Arrivals} [video] of the step that was last decided on
 * @property {Arrivals} [trial] likewise
 * @property {Arrivals} [audio]
 * @property {boolean} audible whether audio alone is of any use to the viewer
 * @property {boolean} partial whether audio goes on when parts of the video are missing */

/** @typedef {object} Decision
 * @property {number} play index in the ladder; its length = audio alone
 * @property {number} trial index; -1 = none
 * @property {boolean} limited the line carries less than the player could show
 * @property {boolean} slow it does not even carry the lowest step */

export class AdaptiveBitrate {
  #throughput = new Throughput();
  #measured = /** @type {Map<string, number>} */ (new Map());
  #playing = ""; // the name of the step
  #ceiling = /** @type {Step | null} */ (null); // the best that the line carries; null = any
  #offered = -Infinity; // when the ladder last had a step within that
  #audioOnly = false;
  #trial = /** @type {{ name: string, since: number } | null} */ (null);
  #nextTrial = 0;
  #left = { name: "", at: -Infinity }; // the step that was last too much
  #wait = WAIT.first;
  #relapses = 0;
  #raised = /** @type {{ at: number, capacity: number } | null} */ (null); // the last switch, if it was up
  #drained = -Infinity; // lateness before that comes of a trial, an outage or the step before
  #strain = { since: 0, last: -Infinity }; // of the lowest step

  /** Call it about ten times a second. @param {number} now @param {Facts} facts @returns {Decision} */
  decide(now, facts) {
    const { ladder, video } = facts, best = bestForSize(ladder, facts.size);
    this.#throughput.add(now, facts.bytes);
    if (video?.bitrate) this.#measured.set(this.#playing, video.bitrate);
    for (const name of this.#measured.keys()) if (!ladder.some((step) => step.name === name)) this.#measured.delete(name);
    this.#audioOnly &&= facts.audible && facts.audio !== undefined;
    const ceiling = this.#ceiling;
    if (!ceiling || ladder.some(({ height }) => height <= ceiling.height)) this.#offered = now;
    else if (facts.audio && facts.partial && now - this.#offered < HANDOVER) return { play: ladder.length, trial: -1, limited: true, slow: false };

    const at = Math.max(best, this.#allowed(ladder));
    if (at === best || this.#trial?.name !== ladder[at - 1].name) this.#trial = null;
    if (this.#trial) this.#judgeTrial(now, facts, at - 1, this.#trial.since);
    else if (ladder[at]?.name === this.#playing && video) this.#judgeVideo(now, facts, at, video);

    const play = Math.max(best, this.#allowed(ladder));
    if (play === at && play > best && this.#trialDue(now, facts, ladder[play - 1])) this.#trial ??= { name: ladder[play - 1].name, since: now };
    this.#playing = ladder[play]?.name ?? "";
    const strained = now - this.#strain.last < STRAINED, lasting = this.#strain.last - this.#strain.since >= LASTING;
    return { play, trial: this.#trial ? play - 1 : -1, limited: play > best || strained, slow: this.#audioOnly || strained && lasting };
  }

  /** The index of the ceiling. It outlasts its track, which a transcoder's successor names differently. @param {Step[]} ladder */
  #allowed(ladder) {
    const ceiling = this.#ceiling;
    if (this.#audioOnly) return ladder.length;
    if (!ceiling) return 0;
    const same = ladder.findIndex(({ name }) => name === ceiling.name), similar = ladder.findIndex(({ height }) => height <= ceiling.height);
    return [same, similar].find((index) => index >= 0) ?? ladder.length - 1;
  }

  /** The rate of audio and a share of a step. @param {Facts} facts @param {number} index */
  #need({ ladder, audio }, index, share = 1) {
    return share * bitrateOf(ladder[index], ladder, this.#measured) + (audio?.bitrate ?? 0);
  }

  /** @param {number} now @param {Facts} facts @param {number} at @param {Arrivals} video */
  #judgeVideo(now, facts, at, video) {
    if (!this.#throughput.flowing(now)) return;
    this.#drained = Math.max(this.#drained, this.#throughput.recovered);
    const late = now - Math.max(video.lateSince, this.#drained), missing = video.misses[0] > Math.max(now - MISSES, this.#drained);
    const capacity = this.#throughput.since(now - (late >= BRIEF ? Math.max(late, SAMPLE) : LASTING));
    const need = video.bitrate ? video.bitrate + this.#need(facts, at, 0) : this.#need(facts, at);
    if (!(late >= LASTING || late >= BRIEF && capacity < need || missing && capacity < HEADROOM * need)) return;
    const { ladder } = facts, lowest = ladder.length - 1;
    if (at === lowest) return this.#judgeLowest(now, facts, video, missing);
    this.#ceiling = ladder.find((_, i) => i > at && this.#need(facts, i) <= HEADROOM * capacity) ?? ladder[lowest];
    this.#lowered(now);
  }

  /** @param {number} now @param {Facts} facts @param {Arrivals} video @param {boolean} missing */
  #judgeLowest(now, facts, video, missing) {
    // Audio overtakes on a full line. If it is as late as video, it is the publisher that falls behind.
    if (!missing && facts.audio && video.lag < facts.audio.lag + BRIEF / 2) return;
    this.#strain = { since: now - this.#strain.last < STRAINED ? this.#strain.since : now, last: now };
    if (!facts.audible || !facts.audio || now - this.#strain.since < PARTIAL.period) return;
    if (this.#throughput.since(now - PARTIAL.period) >= this.#need(facts, facts.ladder.length - 1, facts.partial ? PARTIAL.drop : HEADROOM)) return;
    this.#audioOnly = true;
    this.#lowered(now);
  }

  /** @param {number} now */
  #lowered(now) {
    if (this.#raised) {
      const similar = this.#throughput.since(now - SAMPLE) >= SIMILAR * this.#raised.capacity;
      this.#relapses = now - this.#raised.at < (similar ? WAIT.longest : WAIT.relapse) ? this.#relapses + 1 : 0;
    }
    this.#raised = null;
    this.#left = { name: this.#playing, at: now };
    this.#wait = WAIT.first;
    this.#nextTrial = now + Math.min(WAIT.first * 3 ** this.#relapses, WAIT.longest);
    this.#drained = now + TRIAL.drain;
    this.#strain.last = -Infinity;
  }

  /** @param {number} now @param {Facts} facts @param {Step} step */
  #trialDue(now, { video, audio }, step) {
    if (step.name === this.#left.name && now - this.#left.at < WAIT.usual) return false;
    const groupBegan = (video ?? audio)?.groupBegan ?? -Infinity, calm = now - this.#strain.last >= STRAINED && (audio?.lag ?? 0) < TRIAL.harm;
    return now >= this.#nextTrial && calm && (now - groupBegan <= TRIAL.start || now >= this.#nextTrial + WAIT.usual);
  }

  /** A trial passes if the line carries both steps, or enough for the higher one.
   * @param {number} now @param {Facts} facts @param {number} index @param {number} since */
  #judgeTrial(now, facts, index, since) {
    const { trial, audio, ladder } = facts, lasted = now - (trial?.began ?? Infinity);
    const harmful = audio !== undefined && (audio.lag >= TRIAL.harm || !this.#throughput.flowing(now) && lasted > 0);
    const enough = this.#audioOnly && facts.partial ? this.#need(facts, index, PARTIAL.resume) : this.#need(facts, index) / HEADROOM;
    if (trial && lasted >= TRIAL.shortest && (trial.progress >= lasted || this.#throughput.since(trial.began) >= enough)) {
      this.#ceiling = index === 0 ? null : ladder[index];
      this.#audioOnly = false;
      this.#raised = { at: now, capacity: this.#throughput.since(trial.began) };
      this.#nextTrial = now;
      this.#wait = WAIT.first / 2;
    } else if (lasted >= TRIAL.longest || lasted < 0 && now - since >= TRIAL.timeout || harmful) {
      this.#wait = Math.min(2 * this.#wait, WAIT.usual);
      this.#nextTrial = since + this.#wait;
    } else {
      return;
    }
    this.#trial = null;
    this.#drained = now + TRIAL.drain;
  }
}

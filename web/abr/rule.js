// Adaptive bitrate for live and recorded video. No clock and no network: times are given, in milliseconds. Rates are in bit/s.
//
// Live media arrives no faster than it is made, so throughput shows capacity only while the line is full.
// Down: when video is late, the line is full, and the rule takes the best step that fits its throughput.
// Up: a trial fills it for a moment, by receiving the next step beside the one that plays, at a lower priority.
// A recording is judged in the same way, by its fetches, and begins with what the live broadcast has shown of the line.

import { Throughput } from "./arrivals.js";
import { KeyFrames } from "./keyframes.js";
import { bestForSize, bitrateOf, isRemote, within } from "./ladder.js";
import { LineCheck } from "./linecheck.js";

/** The share of the capacity that a step may take when it is chosen. It is kept for as long as it fits at all. */
const HEADROOM = 0.85;

/** Video that is late for BRIEF is too much if throughput says so too, and after LASTING anyway. One lost packet delays
 * several frames, but those behind them are on time again. Two missed groups within MISSES count like BRIEF. */
const BRIEF = 400, LASTING = 2500, MISSES = 6000;

/** Throughput is measured over so long at least. */
const SAMPLE = 800;

/** A trial begins within `start` of a group's beginning, so that it brings little of the past. It waits for its first byte up
 * to `timeout`, as a transcoder may have to start, and ends early if audio lags by `harm`, or if a recording has no more than
 * that buffered. Its queue is gone after `drain`. */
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

/** If the step that fits would freeze for longer while it catches up, the time until the next key frame is bridged: by a lower
 * step, or by the one that plays, whichever loses less video. */
const FREEZE = 1000;

/** After so long without a decision the video was off: paused, or hidden. */
const INTERRUPTED = 500;

/** @typedef {import("./ladder.js").Step} Step */
/** @typedef {import("./arrivals.js").Arrivals} Arrivals */

/** @typedef {object} Facts
 * @property {Step[]} ladder not empty
 * @property {number[]} size of the player, see bestForSize
 * @property {number} [fixed] the index of the step that the viewer has chosen; -1 = none
 * @property {boolean} [recorded] the ladder is that of a recording
 * @property {import("./keyframes.js").Position} [position] in that recording
 * @property {Step} [original] the publisher's own video, which is not in the ladder if the browser cannot decode it
 * @property {number} bytes received since the last decision
 * @property {Arrivals} [video] of the step that was last decided on
 * @property {Arrivals} [trial] likewise, or of the check
 * @property {Arrivals} [audio]
 * @property {boolean} audible whether audio alone is of any use to the viewer
 * @property {boolean} partial whether audio goes on when parts of the video are missing */

/** @typedef {object} Decision
 * @property {number} play index in the ladder; its length = audio alone
 * @property {number} trial index; -1 = none
 * @property {Step} [check] is to be received in place of a trial, to find out whether the line is full
 * @property {boolean} limited the line carries less than the player could show
 * @property {boolean} slow it does not even carry the lowest step
 * @property {boolean} [lagging] the step that has played is late because of its transcoder, and the line carries the source */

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
  #keyFrames = new KeyFrames();
  #postponed = /** @type {{ step: Step, at: number } | null} */ (null); // a step down that waits for the next key frame
  #check = new LineCheck();
  /** The last decision. tooMuch: the step that played although the line was too slow for it.
   * @type {{ at: number, recorded: boolean, tooMuch?: Step }} */
  #previous = { at: -Infinity, recorded: false };

  /** Call it at least ten times a second. @param {number} now @param {Facts} facts @returns {Decision} */
  decide(now, facts) {
    const { ladder, video } = facts;
    this.#observe(now, facts);
    if (!this.excludes(ladder)) this.#offered = now;
    else if (facts.audio && facts.partial && !facts.recorded && !isChosen(facts) && now - this.#offered < HANDOVER) {
      return { play: ladder.length, trial: -1, limited: true, slow: false };
    }

    const best = bestOf(facts), at = this.#allowed(facts), source = sourceOf(facts, at), plays = ladder[at]?.name === this.#playing;
    if (at === best || this.#trial?.name !== ladder[at - 1].name) this.#trial = null;
    if (!source || !plays) this.#check.cancel();
    if (source && this.#check.running && this.#judgeCheck(now, facts, at, source)) return this.#leaveTranscoder(now, ladder, source);
    if (this.#trial) this.#judgeTrial(now, facts, at - 1, this.#trial.since);
    else if (plays && video && !this.#check.running) this.#judgeVideo(now, facts, at, video);

    const play = this.#allowed(facts);
    if (play === at && play > best && this.#trialDue(now, facts, ladder[play - 1])) this.#trial ??= { name: ladder[play - 1].name, since: now };
    this.#playing = ladder[play]?.name ?? "";
    const strained = now - this.#strain.last < STRAINED, lasting = this.#strain.last - this.#strain.since >= LASTING;
    if (strained && lasting) this.#previous.tooMuch = ladder[play];
    if (play === 0 && !strained && now - this.#offered > WAIT.usual) this.#ceiling = null; // the line carries what was thought too much
    return {
      play, trial: this.#trial ? play - 1 : -1, check: this.#check.running ? source : undefined,
      limited: play > best || strained || this.#postponed !== null, slow: play === ladder.length || strained && lasting,
    };
  }

  /** Whether the line is known to carry no step of a ladder. @param {Step[]} ladder */
  excludes(ladder) {
    const ceiling = this.#ceiling;
    return ceiling !== null && !ladder.some((step) => within(step, ceiling));
  }

  /** Takes in the measurements, and forgets what they have outdated. @param {number} now @param {Facts} facts */
  #observe(now, facts) {
    const { ladder, video, recorded = false } = facts, previous = this.#previous;
    this.#previous = { at: now, recorded };
    this.#throughput.add(now, facts.bytes);
    if (video?.bitrate) this.#measured.set(this.#playing, video.bitrate);
    for (const name of this.#measured.keys()) if (!ladder.some((step) => step.name === name)) this.#measured.delete(name);
    this.#audioOnly &&= mayDropVideo(facts);
    if (recorded && !previous.recorded && previous.tooMuch) this.#ceiling = below(previous.tooMuch);
    if (recorded !== previous.recorded) this.#strain.last = -Infinity;
    if (!video || isChosen(facts) || !ladder.some(({ name }) => name === this.#postponed?.step.name)) this.#postponed = null;
    this.#keyFrames.observe(facts);
    if (!video && (recorded !== previous.recorded || !recorded && now - previous.at >= INTERRUPTED)) this.#resume(now, facts);
  }

  /** Video begins again, live or in a recording, on a line that was last seen to carry the ceiling.
   * @param {number} now @param {Facts} facts */
  #resume(now, facts) {
    const at = this.#allowed(facts);
    if (!this.#ceiling || isChosen(facts) || at >= facts.ladder.length - 1) return;
    const quick = this.#quickFrom(now, facts, at, this.#need(facts, at) / HEADROOM);
    if (quick === at) return;
    this.#ceiling = facts.ladder[quick];
    this.#nextTrial = now + TRIAL.drain;
  }

  /** The index of the step to play. The ceiling outlasts its track, which a transcoder's successor names differently.
   * @param {Facts} facts */
  #allowed(facts) {
    const { ladder } = facts, ceiling = this.#ceiling, best = bestOf(facts);
    if (this.#audioOnly) return ladder.length;
    if (!ceiling || isChosen(facts)) return best;
    if (this.excludes(ladder)) return facts.recorded && mayDropVideo(facts) ? ladder.length : ladder.length - 1;
    const same = ladder.findIndex(({ name }) => name === ceiling.name);
    return Math.max(best, same >= 0 ? same : ladder.findIndex((step) => within(step, ceiling)));
  }

  /** How many times faster than real time a line carries a step. @param {Facts} facts @param {number} index @param {number} capacity */
  #speed({ ladder, audio }, index, capacity) {
    return Math.max(capacity - (audio?.bitrate ?? 0), 0) / bitrateOf(ladder[index], ladder, this.#measured);
  }

  /** The first step from an index on that catches up soon, or else the lowest.
   * @param {number} now @param {Facts} facts @param {number} from @param {number} capacity */
  #quickFrom(now, facts, from, capacity) {
    const quick = facts.ladder.findIndex((_, i) => i >= from && this.#keyFrames.freeze(now, this.#speed(facts, i, capacity)) <= FREEZE);
    return quick < 0 ? facts.ladder.length - 1 : quick;
  }

  /** The rate of audio and a share of a step. @param {Facts} facts @param {number} index */
  #need({ ladder, audio }, index, share = 1) {
    return share * bitrateOf(ladder[index], ladder, this.#measured) + (audio?.bitrate ?? 0);
  }

  /** @param {number} now @param {Facts} facts @param {number} at @param {Arrivals} video */
  #judgeVideo(now, facts, at, video) {
    const postponed = this.#postponed;
    if (postponed && this.#keyFrames.age(now) < now - postponed.at) return this.#lower(now, postponed.step);
    if (video.lateSince === Infinity) this.#postponed = null; // the line has recovered
    if (!this.#throughput.flowing(now)) return;
    this.#drained = Math.max(this.#drained, this.#throughput.recovered);
    const late = video.lateFor(now, this.#drained), missing = video.misses[0] > Math.max(now - MISSES, this.#drained);
    const capacity = this.#throughput.since(now - (late >= BRIEF ? Math.max(late, SAMPLE) : LASTING));
    const need = video.bitrate ? video.bitrate + this.#need(facts, at, 0) : this.#need(facts, at);
    if (!(late >= LASTING || late >= BRIEF && capacity < need || missing && capacity < HEADROOM * need)) return;
    const { ladder } = facts, lowest = ladder.length - 1;
    if (at === lowest || isChosen(facts)) return this.#judgeLowest(now, facts, at, missing);
    const fits = ladder.findIndex((_, i) => i === lowest || i > at && this.#need(facts, i) <= HEADROOM * capacity);
    this.#stepDown(now, facts, { at, fits, capacity });
  }

  /** Leaves a step for one that fits, with as short a freeze as the key frames allow.
   * @param {number} now @param {Facts} facts @param {{ at: number, fits: number, capacity: number }} line */
  #stepDown(now, facts, { at, fits, capacity }) {
    const freeze = (/** @type {number} */ index) => this.#keyFrames.freeze(now, this.#speed(facts, index, capacity));
    const quick = this.#quickFrom(now, facts, fits, capacity), remaining = this.#keyFrames.remaining(now);
    const lost = remaining * (1 - this.#speed(facts, at, capacity)); // of the step that plays, by the next key frame
    if (facts.partial && remaining < Infinity && (this.#postponed || freeze(fits) > FREEZE) && lost < freeze(quick)) {
      this.#postponed = { step: facts.ladder[fits], at: this.#postponed?.at ?? now };
      return;
    }
    this.#lower(now, facts.ladder[quick]);
    if (quick > fits) this.#nextTrial = now + TRIAL.drain;
  }

  /** The step that plays is late, and there is no lower one to take.
   * @param {number} now @param {Facts} facts @param {number} at @param {boolean} missing */
  #judgeLowest(now, facts, at, missing) {
    const { ladder, video, audio } = facts;
    // Audio overtakes on a full line. If it is as late as video, it is the publisher that falls behind.
    if (!missing && audio && video && video.lag < audio.lag + BRIEF / 2) return;
    if (sourceOf(facts, at) && !this.#check.suspect(now)) return;
    this.#strain = { since: now - this.#strain.last < STRAINED ? this.#strain.since : now, last: now };
    if (!mayDropVideo(facts) || now - this.#strain.since < PARTIAL.period) return;
    if (this.#throughput.since(now - PARTIAL.period) >= this.#need(facts, at, showsParts(facts) ? PARTIAL.drop : HEADROOM)) return;
    this.#audioOnly = !facts.recorded; // below a recording's steps, the live broadcast may have others
    this.#lower(now, facts.recorded ? below(ladder[at]) : this.#ceiling);
  }

  /** Ends the check of the line when its result is clear. Returns whether the source is to take over.
   * @param {number} now @param {Facts} facts @param {number} at @param {Step} source */
  #judgeCheck(now, facts, at, source) {
    const { trial, audio } = facts, began = trial?.began ?? Infinity, harmful = (audio?.lag ?? 0) >= TRIAL.harm;
    if (began > now ? !this.#check.overdue(now) : now - began < TRIAL.shortest && !harmful) return false;
    const carriesSource = this.#passes(now, trial, this.#need({ ...facts, ladder: [source] }, 0) / HEADROOM);
    const hasRoom = carriesSource || this.#throughput.since(began) >= this.#need(facts, at);
    this.#check.conclude(now, !hasRoom);
    if (hasRoom) this.#strain.last = -Infinity;
    return carriesSource && !isChosen(facts) && facts.ladder.includes(source);
  }

  /** @param {number} now @param {Step[]} ladder @param {Step} source @returns {Decision} */
  #leaveTranscoder(now, ladder, source) {
    this.#ceiling = source === ladder[0] ? null : source;
    this.#playing = source.name;
    this.#drained = now + TRIAL.drain;
    return { play: ladder.indexOf(source), trial: -1, limited: false, slow: false, lagging: true };
  }

  /** @param {number} now @param {Step | null} ceiling */
  #lower(now, ceiling) {
    this.#ceiling = ceiling;
    this.#postponed = null;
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
  #trialDue(now, facts, step) {
    if (step.name === this.#left.name && now - this.#left.at < WAIT.usual) return false;
    if (this.#postponed || this.#check.running) return false;
    if (this.#check.cleared(now)) return false; // a transcoder that is late gets no more work
    const { began = -Infinity, groupBegan = -Infinity } = facts.video ?? facts.audio ?? {};
    const noKeyFrames = now - Math.max(began, groupBegan) >= Math.max(WAIT.usual, 2 * this.#keyFrames.interval);
    const calm = now - this.#strain.last >= STRAINED && !hasNoMargin(facts);
    return now >= this.#nextTrial && calm && (now - groupBegan <= TRIAL.start || noKeyFrames);
  }

  /** A trial passes if the line carries both steps, or enough for the higher one.
   * @param {number} now @param {Arrivals | undefined} trial @param {number} enough */
  #passes(now, trial, enough) {
    if (!trial || now - trial.began < TRIAL.shortest) return false;
    return trial.progress >= now - trial.began || this.#throughput.since(trial.began) >= enough;
  }

  /** @param {number} now @param {Facts} facts @param {number} index @param {number} since */
  #judgeTrial(now, facts, index, since) {
    const { trial, audio, ladder } = facts, lasted = now - (trial?.began ?? Infinity);
    const stalled = !facts.recorded && !this.#throughput.flowing(now) && lasted > 0; // fetches pause when the buffer is full
    const harmful = hasNoMargin(facts) || audio !== undefined && stalled;
    const enough = this.#audioOnly && showsParts(facts) ? this.#need(facts, index, PARTIAL.resume) : this.#need(facts, index) / HEADROOM;
    if (trial && this.#passes(now, trial, enough)) {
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

/** A ceiling that admits only smaller steps than one. @param {Step} step @returns {Step} */
function below({ height }) {
  return { name: "", width: 0, height: height - 1 };
}

/** Whether the viewer has chosen a step that the ladder has. @param {Facts} facts */
function isChosen({ ladder, fixed = -1 }) {
  return fixed >= 0 && fixed < ladder.length;
}

/** The index of the step that would play on any line. @param {Facts} facts */
function bestOf({ ladder, size, fixed = -1 }) {
  return fixed < 0 ? bestForSize(ladder, size) : Math.min(fixed, ladder.length - 1);
}

/** Whether a trial would cost the viewer media. A relay gives all fetches of a recording an equal share, so there a trial also
 * slows the tracks that play. @param {Facts} facts */
function hasNoMargin({ audio, position }) {
  return position ? position.ahead <= TRIAL.harm : (audio?.lag ?? 0) >= TRIAL.harm;
}

/** Whether audio may play alone. @param {Facts} facts */
function mayDropVideo(facts) {
  return facts.audible && facts.audio !== undefined && !isChosen(facts);
}

/** Whether the beginning of each group is better than no video. Who plays a recording expects all of it. @param {Facts} facts */
function showsParts({ partial, recorded }) {
  return partial && !recorded;
}

/** The publisher's nearest step above a transcoder's; undefined: there is none, or the step is the publisher's own.
 * @param {Facts} facts @param {number} index */
function sourceOf({ ladder, original }, index) {
  if (!ladder[index] || !isRemote(ladder[index])) return undefined;
  const own = ladder.filter((step) => !isRemote(step));
  return own.length > 0 ? own.findLast((step) => ladder.indexOf(step) < index) : original;
}

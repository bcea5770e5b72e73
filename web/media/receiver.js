// Receives the renditions of a live broadcast that were chosen, over the newest session, and hands their frames to an engine.

import { isRemote } from "../abr/ladder.js";
import { Reception } from "../abr/reception.js";
import { Bell } from "../broadcast.js";
import { alike } from "./catalog.js";
import { Liveness, nextGroup } from "./liveness.js";
import { RecentGroups } from "./recentgroups.js";
import { broadcastOf } from "./renditions.js";
import { selfContained } from "./samples.js";
import { Sequence } from "./sequence.js";

/** Milliseconds: how often the player looks for what is late. */
export const TICK = 100;

/** Milliseconds: how far behind the newest a group may be, and how long a track that is not there is left alone. */
const MAX_AGE = 2000, PAUSE = 500;

/** Milliseconds: for how long after its last frame a track is resumed where it was, and how long the groups that it has missed
 * may then take, since relays send the newest first. Audio that is too late to be played would only hold up the rest. */
const RESUME = { video: 3000, audio: 1500 }, CATCH_UP = 500;

/** Milliseconds for which an audio track plays on at most, while the one that replaces it has not reached the position. */
const HANDOVER = 3000;

/** Stands in a sequence for a frame that the engine does not get. */
const PAST = Symbol("past");

/** Priorities of subscriptions. Each lower step of video gets one more, so that a trial takes only what is left. */
const PRIORITY = { audio: 200, video: 128 };

/** @typedef {import("./catalog.js").Rendition} Rendition */

/** @typedef {{ rendition: Rendition, sequence: Sequence<any>, reception: Reception, liveness: Liveness,
 *   close: () => void, came: number, link: import("../chooser/link.js").Link | null, resumed: number, held: (() => void)[] | null,
 *   recent: RecentGroups | null, narrow: boolean, stamp: number, from: number, released: number }} Playing
 *   came: when its last frame did; link: over which, while that subscription lasts; resumed: when a subscription began to bring
 *   what it had missed; held: what a trial has brought, until the engine takes it; recent: only of audio; narrow: see take;
 *   stamp: the timestamp of its newest frame; from: frames before this timestamp are dropped, see isPast;
 *   released: when the engine took what was held */

/** What a receiver asks and tells the player.
 * @typedef {object} Owner
 * @property {() => number} buffer the least that the jitter buffer holds, in milliseconds
 * @property {() => boolean} stopped no frame is wanted
 * @property {(bytes: number) => void} came a frame has arrived
 * @property {(kind: "video" | "audio") => void} begin another rendition is about to play
 * @property {(rendition: Rendition, reason?: string) => void} reject it cannot be played; without a reason, the engine does not decode it
 * @property {() => void} foreign a group of another publisher has come */

/** Whether a frame precedes the position at which its track took over. The engine would treat it as late, and grow the jitter buffer.
 * A track that has not reached that position within HANDOVER is played as it comes. @param {Playing} playing @param {number} pts */
function isPast({ from, released }, pts) {
  return pts < from && performance.now() - released < HANDOVER;
}

export class Receiver {
  /** The newest session, its link, and the path of the broadcast in it.
   * @type {{ session: import("../moq.js").Session, link: import("../chooser/link.js").Link, broadcast: string } | null} */
  connection = null;
  /** Rings when the broadcast is announced. */
  arrival = new Bell();
  /** The bytes that have arrived since the owner last set this to 0. */
  bytes = 0;
  /** The timestamp of the newest frame, in milliseconds. @type {number | null} */
  stamp = null;
  /** When the last frame arrived. */
  came = -Infinity;
  /** The link that the last frame came over. @type {import("../chooser/link.js").Link | null} */
  delivered = null;
  #trial = /** @type {Playing | null} */ (null);
  #nextAudio = /** @type {{ playing: Playing, since: number } | null} */ (null); // is received until it can take over
  #playing = /** @type {Playing[]} */ ([]);
  #renditions;
  #owner;

  /** @param {import("./film.js").Engine} engine @param {import("./renditions.js").Renditions} renditions @param {Owner} owner */
  constructor(engine, renditions, owner) {
    this.engine = engine;
    this.#renditions = renditions;
    this.#owner = owner;
  }

  /** What plays. Of a kind, the newest is last: those before go on until it has taken over. */
  get playing() {
    return this.#playing;
  }

  /** What is received without playing. */
  get trial() {
    return this.#trial;
  }

  /** The audio that is received, if there is any. */
  get heard() {
    const audio = this.newest("audio");
    return audio && this.#renditions.decodes(audio.rendition) ? audio : undefined;
  }

  /** Subscribes to everything again, over the newest session. */
  resubscribe() {
    for (const playing of this.#subscribed) if (this.#renditions.decodes(playing.rendition)) this.#subscribe(playing);
  }

  leaveAll() {
    this.#leave(() => false);
  }

  /** Passes over what is late, and ends the subscriptions that were replaced. Call it every TICK. */
  look() {
    const now = performance.now();
    for (const playing of this.#subscribed) this.#measure(now, playing);
    for (const { reception, sequence, resumed } of this.#playing) {
      if (now - resumed >= CATCH_UP && sequence.advance((frame) => frame === PAST || this.engine.due(frame)) > 0) reception.missed(now);
    }
    const newest = this.newest("video");
    this.#leave((p) => p === newest || p === this.#trial || p.rendition.kind !== "video" || this.#overlaps(p, newest));
  }

  /** @param {"video" | "audio"} kind @param {Rendition} [wanted] none: nothing of the kind
   * @param {boolean} [narrow] the line has no room for the one before to go on until this one has caught up */
  take(kind, wanted, narrow = false) {
    const engine = this.engine, now = this.newest(kind);
    if (kind === "audio" && this.#preloadAudio(wanted)) return;
    if (now && wanted && alike(now.rendition, wanted)) return;
    const tried = kind === "audio" ? this.#handOverAudio() : this.#endTrial(wanted);
    const playing = tried ?? (wanted && this.#prepare(wanted));
    if (playing) playing.narrow = narrow;
    this.#leave((p) => p === this.#trial || p.rendition.kind !== kind || this.#overlaps(p, playing));
    if (!playing) return;
    const { rendition } = playing;
    this.#playing.push(playing);
    this.#owner.begin(kind);
    engine.begin(rendition).then(() => (tried ? this.#release(playing) : this.#subscribe(playing)), (err) => {
      console.warn(`track "${rendition.name}":`, err.message);
      playing.close();
      if (this.#playing.includes(playing)) this.#owner.reject(rendition);
    });
  }

  /** Returns the trial, if that is what is to play. @param {Rendition} [wanted] */
  #endTrial(wanted) {
    const trial = this.#trial;
    if (!wanted || !trial || !alike(trial.rendition, wanted)) return null;
    this.#trial = null;
    return trial;
  }

  /** Receives another audio track beside the one that plays, and returns whether it has yet to reach the position. A subscription
   * begins at the start of a group, which can be seconds ago. @param {Rendition} [wanted] */
  #preloadAudio(wanted) {
    const now = performance.now(), { heard } = this, other = this.#nextAudio?.playing;
    if (other && !(wanted && alike(other.rendition, wanted))) this.#leave((p) => p !== other);
    if (!wanted || !heard || heard.rendition.name === wanted.name || !this.#renditions.decodes(wanted)) return false;
    if (now - heard.came >= PAUSE) return false;
    if (!this.#nextAudio) {
      this.#nextAudio = { playing: { ...this.#prepare(wanted), held: [] }, since: now };
      this.#subscribe(this.#nextAudio.playing);
    }
    const { playing, since } = this.#nextAudio;
    playing.from = heard.stamp - this.engine.behind;
    return playing.stamp < playing.from && now - since < HANDOVER;
  }

  /** Returns the audio track that has waited to take over, if there is one. The engine gets no more of the one before. */
  #handOverAudio() {
    const next = this.#nextAudio?.playing;
    this.#nextAudio = null;
    if (next) this.heard?.sequence.close();
    return next;
  }

  /** Whether a rendition goes on beside the one that replaces it. On a narrow line it does so until that begins to arrive: what
   * comes before is in the line's queue anyway, and shortens the freeze. @param {Playing} before @param {Playing} [next] */
  #overlaps(before, next) {
    if (!next || !this.engine.needs(before.rendition)) return false;
    return !next.narrow || next.reception.began === Infinity;
  }

  /** @param {Rendition} rendition @returns {Playing} */
  #prepare(rendition) {
    const engine = this.engine, sequence = new Sequence((frame) => { if (frame !== PAST) engine.put(rendition, frame); });
    const liveness = new Liveness((signal) => this.#awaitSource(rendition, sequence.newest, signal));
    const recent = rendition.kind === "audio" ? new RecentGroups() : null;
    return {
      rendition, sequence, reception: new Reception(), liveness, recent,
      close() {}, came: -Infinity, link: null, resumed: -Infinity, held: null, narrow: false,
      stamp: -Infinity, from: -Infinity, released: Infinity,
    };
  }

  /** Resolves with whether the publisher has gone on without a rendition of another broadcast. Our transcoder keeps its source's
   * group numbers. @param {Rendition} rendition @param {number} group its newest @param {AbortSignal} signal */
  async #awaitSource({ kind, track, transcoded }, group, signal) {
    if (kind === "audio") return true; // it never pauses
    const source = track ? transcoded?.from : this.#renditions.original?.name;
    if (source === undefined || !this.connection) return false;
    return nextGroup(this.connection.session, this.connection.broadcast, source, { after: track ? group : -1, signal });
  }

  /** Receives a rendition without playing it. The rule ends that within seconds. @param {Rendition} [rendition] */
  try(rendition) {
    if (this.#trial && rendition && alike(this.#trial.rendition, rendition)) return;
    if (this.#trial) this.#leave((p) => p !== this.#trial);
    if (rendition) this.#subscribe(this.#trial = { ...this.#prepare(rendition), held: [] });
  }

  /** Hands the engine what a trial has brought. @param {Playing} playing */
  #release(playing) {
    const { held } = playing;
    playing.held = null;
    playing.released = performance.now();
    if (this.#playing.includes(playing)) for (const deliver of held ?? []) deliver();
  }

  get #subscribed() {
    return [...this.#playing, this.#trial, this.#nextAudio?.playing].filter((p) => p !== null && p !== undefined);
  }

  /** Ends all subscriptions but some. @param {(playing: Playing) => boolean} stays */
  #leave(stays) {
    const leaving = this.#subscribed.filter((p) => !stays(p));
    this.#playing = this.#playing.filter((p) => !leaving.includes(p));
    if (this.#trial && leaving.includes(this.#trial)) this.#trial = null;
    if (this.#nextAudio && leaving.includes(this.#nextAudio.playing)) this.#nextAudio = null;
    for (const playing of leaving) {
      playing.close();
      playing.liveness.reset();
      if (playing.rendition.kind !== "video") continue;
      playing.sequence.close();
      this.engine.forget(playing.reception);
    }
  }

  /** Subscribes over the newest session. @param {Playing} playing */
  async #subscribe(playing) {
    if (!this.#subscribed.includes(playing) || !this.connection) return;
    const { session, link, broadcast } = this.connection;
    const { rendition } = playing, step = this.#renditions.list(performance.now(), "video").findIndex((r) => r.name === rendition.name);
    const priority = rendition.kind === "audio" ? PRIORITY.audio : Math.min(PRIORITY.video + step, PRIORITY.audio - 1);
    const before = playing.close;
    let over = false, track = /** @type {import("../moq.js").Track | null} */ (null);
    playing.close = () => { over = true; before(); track?.close(); };
    while (!over && !link.signal.aborted && session === this.connection.session) {
      const announced = this.arrival.next;
      try {
        const start = performance.now() - playing.came < RESUME[rendition.kind] + this.#owner.buffer() ? playing.sequence.next : -1;
        const onUnused = (/** @type {number} */ first, /** @type {number} */ last) => playing.sequence.unused(first, last);
        const options = { maxAge: MAX_AGE + this.#owner.buffer(), priority, start, onUnused };
        track = await session.subscribe(broadcastOf(rendition, broadcast), rendition.track ?? rendition.remoteName ?? rendition.name, options);
        if (over) return track.close();
        playing.reception = new Reception(); // another relay may be further away
        before(); // the session before is not needed any more
        let resumes = start >= 0;
        for await (const group of track) {
          if (resumes) playing.resumed = performance.now();
          resumes = false;
          this.#group(playing, link, group, track);
        }
      } catch (err) {
        const name = /** @type {Error | undefined} */ (err)?.name;
        if (name === "NotSupportedError" && !over) return this.#owner.reject(rendition, "its group numbers reach 2^53");
        // not there yet, or no more; whether a track that broke off is gone, the next subscription shows
        const broken = name === "BrokenTrackError";
        if (!broken && isRemote(rendition) && !over && !link.signal.aborted) this.#renditions.failed(performance.now(), rendition);
      }
      if (playing.link === link) playing.link = null;
      await Promise.race([announced, new Promise((wake) => { setTimeout(wake, PAUSE); })]);
    }
  }

  /** @param {Playing} playing @param {import("../chooser/link.js").Link} link @param {import("../moq.js").Group} group
   * @param {import("../moq.js").Track} track */
  async #group(playing, link, group, track) {
    const { rendition, sequence, reception, recent } = playing;
    if (this.#playing.includes(playing) && sequence.foreign(performance.now(), group.sequence)) {
      group.close();
      return this.#owner.foreign();
    }
    let cancelled = false; // the loop below then ends as if the group were complete
    const put = sequence.begin(group.sequence, () => { cancelled = true; group.close(); });
    if (!put) return group.close();
    reception.follow(group, track.timescale);
    const deliver = (/** @type {() => void} */ action) => (playing.held ? playing.held.push(action) : action());
    let frames = 0;
    try {
      for await (const frame of group) {
        if (this.#owner.stopped()) return;
        const { timestamp } = frame, payload = selfContained(rendition, frame, track.timescale);
        link.frame();
        this.#owner.came(frame.payload.length);
        this.came = playing.came = performance.now();
        this.delivered = playing.link = link;
        recent?.add(group.sequence, frames, payload);
        const pts = (timestamp / track.timescale) * 1000, first = frames++ === 0;
        this.stamp = Math.max(this.stamp ?? 0, pts);
        playing.stamp = Math.max(playing.stamp, pts);
        reception.frame(this.came, pts, frame.payload.length, first);
        deliver(() => put(isPast(playing, pts) ? PAST : this.engine.open(rendition, payload, first, reception)));
      }
      if (!cancelled) recent?.end(group.sequence, frames);
      deliver(() => put(null));
    } catch {
      // Given up: the next group goes on.
    }
  }

  /** The rendition of a kind that was chosen last. @param {"video" | "audio"} kind */
  newest(kind) {
    return this.#playing.findLast((p) => p.rendition.kind === kind);
  }

  /** Counts what has arrived, and notices a broadcast that has stopped while ours goes on. @param {number} now @param {Playing} playing */
  #measure(now, playing) {
    const { rendition, reception, liveness } = playing, bytes = reception.poll(now), audio = this.heard;
    this.bytes += bytes;
    if (bytes > 0) return liveness.reset();
    if (!isRemote(rendition) || audio && now - audio.came >= PAUSE) return; // without audio it is the line that has stopped
    if (liveness.quiet(TICK, playing.came >= 0)) this.#renditions.failed(now, rendition);
  }
}

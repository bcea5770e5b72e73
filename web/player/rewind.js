// Decides whether the player shows the live broadcast or a recording of it, and which. To the page, times are in seconds from
// the start that the recording had when the player found it; inside they are milliseconds, as positions in the broadcast's timeline.

import { within } from "../abr/ladder.js";
import { Playback } from "../media/playback.js";
import { Recordings } from "./recordings.js";

/** Milliseconds: a seek that ends closer to live goes to the live broadcast; by how much the live edge is believed over the
 * timelines; and how long a recording that plays may be gone, as while its archive restarts. */
const NEAR = 1500, DRIFT = 5000, ABSENT = 30_000;

/** Milliseconds for which the viewer is told that a pause has ended at the live edge. */
const NOTICE = 6000;

/** Milliseconds after a pause in which a recording that proves too much for the line is left for the live broadcast. */
const PROBATION = 10_000;

/** Milliseconds for which a recording on probation may stand still in all. The rule needs longer to call a line too slow. */
const PATIENCE = 2000;

/** Milliseconds within which an archive is expected to add a run that has taken over to the timeline. */
const TAKEOVER = 10_000;

/** Runs that are remembered of a broadcast. */
const MOST = 2000;

/** What it needs of the live broadcast.
 * @typedef {Pick<import("../media/film.js").Film, "announced" | "ended" | "run" | "edge" | "position" | "qualities" | "substituted" |
 *   "recentAudio" | "suspended" | "paused">} Live */

/** @typedef {import("../media/playback.js").Options & { run: string }} Options run: the one to play; "" = the newest */

/** Where a live viewer was in a timeline, which run was live, and when.
 * @typedef {{ timeline: string, run: string, at: number, position: number, seekable: [number, number], currentTime: number }} Place */

/** Returns a place at another time within its seekable range. @param {Place} place @param {number} seconds @returns {Place} */
function movedTo(place, seconds) {
  const [start, end] = place.seekable, currentTime = Math.min(Math.max(seconds, start), end);
  return { ...place, currentTime, position: place.position + (currentTime - place.currentTime) * 1000 };
}

export class Rewind {
  /** What plays in place of the live broadcast. @type {Playback | null} */
  playback = null;
  /** Is called before the position jumps. played: what played has reached its end, and the viewer has not sought. */
  moved = /** @type {(played: boolean) => void} */ (() => {});
  #recordings;
  #playing = /** @type {import("../media/spans.js").Span | null} */ (null); // what the playback is in
  #timeline = ""; // that #origin is of
  #edgeOf = ""; // the span that #edge is of
  #origin = /** @type {number | null} */ (null); // where the page's time begins
  #edge = /** @type {{ time: number, at: number } | null} */ (null); // a timestamp of a run that goes on
  #listed = -Infinity; // the newest time of the timelines
  #seen = 0; // when the replay that plays was last announced
  #pinned; // the run that the page has asked for, until the viewer goes live
  #fresh = true; // nothing has played yet
  #start = 0; // where the page has asked a recording to begin, before there was one
  #missed = false; // the broadcast has been off the air while the recording played
  #paused = false;
  #held = /** @type {number | null} */ (null); // where the live broadcast was paused; the recording may lag, or have a gap there
  #fallback = -Infinity; // until when the recording is on probation; Infinity: the pause has not ended yet
  #stalled = 0; // for how long the recording has stood still on probation
  #judged = 0; // up to when that is counted
  #resumed = -Infinity; // when a pause last ended at the live edge although there is a recording
  #place = /** @type {Place | null} */ (null); // the last known live position
  #bookmark = /** @type {Place | null} */ (null); // where a pause during a takeover will resume
  #live;
  #engine;
  #options;

  /** @param {Live} live @param {import("../media/film.js").Engine} engine @param {Options} options */
  constructor(live, engine, options) {
    this.#live = live;
    this.#engine = engine;
    this.#options = options;
    this.#recordings = new Recordings(options.clock, () => this.tick());
    this.#pinned = options.run;
    live.suspended = this.#pinned !== "";
  }

  /** The ids of the runs that are announced, the oldest first. */
  get runs() {
    return [...this.#recordings.runs].sort();
  }

  /** From when to when the player can seek; null: it cannot. @returns {[number, number] | null} */
  get seekable() {
    if (this.#bookmark) return this.#bookmark.seekable;
    const span = this.#early ? null : this.#span;
    return span && [this.#seconds(span[0]), this.#seconds(span[1])];
  }

  /** null: there is no recording to tell it by. */
  get currentTime() {
    if (this.#bookmark) return this.#bookmark.currentTime;
    const position = this.#early ? null : this.#position;
    return position === null ? null : this.#seconds(position);
  }

  /** Seconds of media that have arrived beyond the position, live or in a recording. */
  get ahead() {
    const { edge, position } = this.#live;
    return (this.playback?.ahead ?? (edge === null || position === null ? 0 : Math.max(edge - position, 0))) / 1000;
  }

  /** Whether a pause has just ended at the live edge, because the recording has no rendition that the line carries and the
   * browser decodes. */
  get resumedLive() {
    return !this.playback && this.#options.clock.now() - this.#resumed < NOTICE;
  }

  /** Whether the recording has an end. */
  get complete() {
    return !this.#early && this.#span !== null && this.#replay?.ended === true;
  }

  get seeking() {
    return this.playback?.seeking ?? false;
  }

  /** Whether it plays a recording, and could show the live broadcast instead. */
  get behindLive() {
    return this.playback !== null && this.#live.announced !== null;
  }

  /** Whether the viewer waits for a broadcast, and a seek would play its last show. */
  get offered() {
    return this.#early && this.#span !== null && this.#replay?.ended === true;
  }

  /** Whether a broadcast has come on the air while a recording plays. */
  get missesLive() {
    return this.behindLive && this.#missed;
  }

  /** @returns {import("./state.js").Recording | null} null: it shows the live broadcast, if there is one */
  get state() {
    if (!this.playback) return this.#pinned ? "absent" : null;
    return this.playback.finished && !this.#next ? "finished" : this.playback.running ? "running" : "waiting";
  }

  /** A pause keeps the position, if there is a recording and the line carries it. @param {boolean} paused */
  set paused(paused) {
    const position = this.#position, onAir = this.#live.announced !== null || this.#live.position !== null, now = this.#options.clock.now();
    const skips = !paused && !this.playback && this.#held !== null; // the pause has not entered the recording
    if (paused && now < this.#fallback) this.#fallback = Infinity;
    if (!paused && this.#fallback === Infinity) [this.#fallback, this.#stalled, this.#judged] = [now + PROBATION, 0, now];
    this.#paused = paused;
    this.#held = null;
    const takenOver = !this.playback && position === null && this.#place?.run !== this.#live.run;
    this.#bookmark = paused && takenOver && this.#place && now - this.#place.at < TAKEOVER ? this.#place : null;
    if (this.playback) this.playback.paused = paused;
    else if (paused && onAir && position !== null) this.#pauseAt(position);
    else if (skips && !onAir && position !== null) this.#play(position); // the broadcast has ended meanwhile
    else this.#live.paused = paused;
    if (skips && onAir) this.#resumed = now;
  }

  /** @param {import("../media/film.js").Engine} engine */
  set engine(engine) {
    this.#engine = engine;
    if (this.playback) this.playback.engine = engine;
  }

  /** Follows the runs that a relay announces, while the session lasts. It announces none that the token may not read.
   * @param {Omit<import("../media/replay.js").Connection, "prefix">} connection @param {string} broadcast */
  async watch({ session, link }, broadcast) {
    const prefix = broadcast ? `${broadcast}/.rewind` : ".rewind";
    this.#recordings.connection = { session, link, prefix };
    const runs = this.#recordings.runs = new Set();
    try {
      for await (const { name, live } of session.announced(prefix)) {
        const run = /^([\w-]+)\.hang$/.exec(name)?.[1];
        if (run && !live) runs.delete(run);
        else if (run && runs.size < MOST) runs.add(run);
        this.tick();
      }
    } catch {
      // The session is over, and the chooser brings another.
    }
    runs.clear();
  }

  /** Begins to load what a seek needs. */
  prepare() {
    const replay = this.#replay;
    for (const track of replay?.tracks.filter((t) => t.end === Infinity) ?? []) replay?.timeline(track);
  }

  /** Returns whether it seeks. Before anything has played, it sets where a recording begins. @param {number} seconds */
  seek(seconds) {
    if (this.#bookmark) {
      this.moved(false);
      this.#bookmark = movedTo(this.#bookmark, seconds);
      return true;
    }
    const span = this.#span, time = Number(this.#origin) + seconds * 1000;
    if (!span) {
      this.#start = seconds;
      return false;
    }
    if (this.#replay?.ended || this.#live.announced === null || this.#paused || time < span[1] - NEAR) {
      this.#play(Math.min(Math.max(time, span[0]), span[1]));
      return true;
    }
    return this.seekToLive();
  }

  /** Returns whether it has left a recording. */
  seekToLive() {
    this.#held = this.#bookmark = null;
    if (!this.playback && !this.#pinned) return false;
    this.moved(this.playback?.finished ?? false);
    this.playback?.close();
    this.playback = this.#playing = null;
    this.#pinned = "";
    this.#fallback = -Infinity;
    this.#engine.follow(null);
    this.#live.paused = this.#paused;
    this.#live.suspended = false;
    return true;
  }

  /** Does what is due. Call it about twenty times a second. */
  tick() {
    const now = this.#options.clock.now(), live = this.#live;
    this.#select(now);
    this.#followEdge(now);
    this.#keepPlace(now);
    if (live.announced !== null && !this.#pinned) this.#fresh = false;
    const span = this.#span;
    if (this.#fresh && span && (this.#pinned || this.#start > 0 && this.#replay?.ended)) {
      this.#play(Math.min(Math.max(Number(this.#origin) + this.#start * 1000, span[0]), span[1]));
    }
    this.#missed = this.playback !== null && (this.#missed || live.announced === null || this.complete);
    this.#countStall(now);
    this.playback?.tick();
    const tooMuch = this.#options.quality.slow || this.#stalled >= PATIENCE;
    if (!this.#paused && now < this.#fallback && tooMuch && live.announced !== null) {
      this.seekToLive();
      this.#resumed = now;
    }
    const playing = this.#playing, next = this.#next, recordings = this.#recordings;
    if (!playing || this.#pinned) return;
    const finished = this.playback?.finished, absent = now - this.#seen > ABSENT && recordings.connection?.link.signal.aborted === false;
    const deleted = !recordings.listed(playing) && !recordings.runs.has(playing.run);
    if (next && (finished || absent || deleted)) this.#cross(next);
    else if (finished ? live.announced !== null : absent) this.seekToLive();
  }

  close() {
    this.playback?.close();
    this.#playing = null;
    this.#recordings.close();
  }

  /** Notes where a live viewer is. After a takeover there is no position until the archive lists the new run, so a pause in
   * that time enters the recording only then. @param {number} now */
  #keepPlace(now) {
    const bookmark = this.#bookmark, position = this.#position, { announced, run } = this.#live;
    if (bookmark) {
      const continued = position !== null && this.#timeline === bookmark.timeline;
      if (continued || now - bookmark.at >= TAKEOVER) this.#bookmark = null;
      if (continued) this.#pauseAt(bookmark.position);
      return;
    }
    const { seekable } = this;
    if (this.playback || this.#paused) this.#place = null;
    else if (announced !== null && position !== null && seekable) {
      this.#place = { timeline: this.#timeline, run, at: now, position, seekable, currentTime: this.#seconds(position) };
    }
  }

  /** Counts how long a recording on probation, or its video, stands still. A relay that is lost says nothing of the line. @param {number} now */
  #countStall(now) {
    const waits = !this.#paused && this.playback?.stalled && this.#recordings.connection?.link.signal.aborted === false;
    if (waits && now < this.#fallback) this.#stalled += now - this.#judged;
    this.#judged = now;
  }

  /** Whether the viewer has come while nothing is live, and has asked for no recording. */
  get #early() {
    return this.#fresh && !this.#pinned && this.#live.announced === null;
  }

  /** The replay with which the timeline ends. */
  get #replay() {
    const last = this.#recordings.spans.at(-1);
    return last && this.#recordings.replay(last.run);
  }

  /** The span after the one that plays. */
  get #next() {
    return this.#playing && this.#recordings.after(this.#playing);
  }

  /** Follows the timeline of the run that is live, or else of the newest. One that plays stays. @param {number} now */
  #select(now) {
    const recordings = this.#recordings, playing = this.#playing;
    recordings.update(now, { pinned: this.#pinned, live: this.#live.announced === null ? "" : this.#live.run, playing });
    if (!playing || recordings.runs.has(playing.run) || recordings.connection?.link.signal.aborted) this.#seen = now;
    if (playing && this.playback) this.playback.until = (this.#playing = recordings.listed(playing) ?? playing).to;
    const { id, spans } = recordings, [first] = spans, last = spans.at(-1);
    if (!last) return;
    const edgeOf = `${id} ${last.number}`;
    if (id !== this.#timeline) [this.#timeline, this.#origin] = [id, null];
    if (edgeOf !== this.#edgeOf) [this.#edgeOf, this.#edge, this.#listed] = [edgeOf, null, -Infinity];
    if (recordings.replay(first.run).tracks.length > 0) this.#origin ??= first.from + first.shift;
  }

  /** Estimates how far a run has come: by the live frames, or by the timelines while there are none. @param {number} now */
  #followEdge(now) {
    if (this.#pinned || this.#next || this.#bookmark) this.prepare();
    const edge = this.#edge, listed = this.#replay?.newest ?? -Infinity, { announced, edge: live } = this.#live;
    const time = edge ? edge.time + (announced === null ? 0 : now - edge.at) : -Infinity;
    const latest = listed + (this.#replay?.step ?? 0); // timelines list where groups begin
    if (!this.playback && live !== null) this.#edge = { time: live, at: now };
    else if (listed > this.#listed && (listed > time || latest < time - DRIFT)) this.#edge = { time: listed, at: now };
    else if (edge) this.#edge = { time, at: now };
    this.#listed = listed;
  }

  /** What is recorded. @returns {[number, number] | null} */
  get #span() {
    const replay = this.#replay, { spans, head } = this.#recordings, last = spans.at(-1);
    if (!replay || !last || this.#origin === null) return null;
    const otherIsLive = this.#live.announced !== null && !this.#pinned && (replay.ended || last.run !== head || last.to < Infinity);
    if (!this.playback && (!replay.connection || replay.tracks.length === 0 || otherIsLive)) return null;
    const edge = last.to < Infinity ? last.to : this.#edge?.time ?? (this.playback ? last.from : undefined);
    const end = replay.ended ? Math.max(...replay.tracks.map((t) => t.end).filter(Number.isFinite)) : edge;
    return end === undefined ? null : [spans[0].from + spans[0].shift, Math.min(Math.max(end, last.from), last.to) + last.shift];
  }

  /** Where the viewer is; null: there is no recording. The engine's clock runs on when frames are late, so it is clamped. */
  get #position() {
    const span = this.#span;
    if (!span) return null;
    if (this.#held !== null && !this.playback?.finished) return Math.max(this.#held, span[0]);
    const { to, shift } = this.#playing ?? this.#recordings.at(Infinity);
    const time = Math.min(this.playback?.position ?? (this.#live.announced === null ? null : this.#live.position) ?? Infinity, to) + shift;
    return Math.min(Math.max(time, span[0]), span[1]);
  }

  /** @param {number} time */
  #seconds(time) {
    return (time - Number(this.#origin)) / 1000;
  }

  /** Pauses the live broadcast. That can have renditions which its recording lacks: a transcoder's. @param {number} position */
  #pauseAt(position) {
    const { list, now } = this.#live.qualities;
    const recorded = this.#replay?.tracks.filter((t) => t.rendition.kind === "video" && t.end === Infinity).map((t) => t.rendition) ?? [];
    const belowRecording = (/** @type {import("../abr/ladder.js").Step | undefined} */ step) => (
      step !== undefined && recorded.length > 0 && !recorded.some((other) => within(other, step))
    );
    if (this.#live.substituted || belowRecording(list[now]) && this.#options.quality.excludes(recorded)) {
      this.#held = position;
      this.#live.paused = true;
      return;
    }
    this.#play(position, true);
    if (belowRecording(list.at(-1))) this.#fallback = Infinity;
  }

  /** @param {number} time @param {boolean} [hold] it stays the position until the viewer resumes or seeks */
  #play(time, hold = false) {
    if (!hold) this.moved(false);
    this.#held = hold ? time : null;
    this.#bookmark = null;
    this.#fallback = -Infinity;
    this.#fresh = false;
    const span = this.#recordings.at(time);
    const audio = span === this.#recordings.spans.at(-1) ? this.#live.recentAudio : undefined; // another run has other groups
    this.#enter(span, Math.max(time - span.shift, span.from), hold ? { audio } : null);
  }

  /** @param {import("../media/spans.js").Span} span */
  #cross(span) {
    this.moved(true);
    this.#held = null;
    this.#enter(span, span.from);
  }

  /** @param {import("../media/spans.js").Span} span @param {number} timestamp of its run
   * @param {import("../media/playback.js").Handover | null} [handover] */
  #enter(span, timestamp, handover = null) {
    if (!this.playback) {
      this.#live.suspended = true;
      this.#engine.paused = false; // the clock pauses it
    }
    if (!this.playback || span.run !== this.#playing?.run) {
      this.playback?.close();
      this.playback = new Playback(this.#recordings.replay(span.run), this.#engine, this.#options);
      this.#seen = this.#options.clock.now();
    }
    this.#playing = span;
    this.playback.until = span.to;
    this.playback.seek(timestamp, this.#paused, handover);
  }
}

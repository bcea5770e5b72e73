// Plays a replay: keeps a clock, chooses the tracks that the recording has at that time, and feeds an engine a little ahead.
// Times are in milliseconds, as the replay's timelines count them.

import { Arrivals } from "../abr/arrivals.js";
import { alike } from "./catalog.js";
import { TrackReader } from "./trackreader.js";

/** How far ahead of the clock an engine is fed, and how much has to be there for the clock to start. */
const FEED = 1000, START = 250;

/** How long the clock waits for an engine that has its frames to reach the position. It may never, in a gap of one track. */
const SETTLE = 1000;

/** A longer gap in all tracks is jumped over. A track is chosen so long before it begins if there is no other, and kept so long after its end. */
const GAP = 3000;

/** How much audio before the position a decoder gets, to settle. */
const PREROLL = 100;

/** Frames whose timestamps are further from the timeline's are on another clock: the publisher's protocol carried no timestamps. */
const FOREIGN = 10_000;

/** @typedef {import("./replay.js").RecordedTrack} RecordedTrack */

/** What is fed of a kind. begun: the engine is ready for it; from: the position at which it began; fed: the highest time that it has had;
 * joining: it began during playback or a pause, and has not caught up yet.
 * @typedef {{ reader: TrackReader, begun: boolean, from: number, fed: number, joining: boolean }} Lane */

/** What the live broadcast leaves to a recording that goes on from its position. The frame at that position is on the screen, so
 * audio does not wait until video is fetched again. audio: what has arrived of it, also beyond the position.
 * @typedef {{ audio?: { rendition: import("./catalog.js").Rendition, recent: import("./recentgroups.js").RecentGroups } }} Handover */

/** What an engine plays by. @typedef {{ readonly position: number, readonly running: boolean }} PlaybackClock */

/** @typedef {object} Options
 * @property {Pick<typeof import("../chooser/clock.js").clock, "now" | "sleep">} clock
 * @property {import("../abr/selection.js").Selection} quality
 * @property {() => string} audioTrack the name of the one that the viewer has chosen
 * @property {(bytes: number) => void} came
 * @property {(rendition: import("./catalog.js").Rendition) => void} failed no track of its kind can be decoded
 * @property {() => void} changed is called when the clock starts or stops, or a seek is done */

export class Playback {
  /** Whether the media at the position that was sought is still on its way. */
  seeking = true;
  /** Whether it has played to the end of a run that is over, or up to until. */
  finished = false;
  /** Where the run went off the air. No frame from there on is played. */
  until = Infinity;
  #at = 0; // the position, at #since if it runs
  #since = /** @type {number | null} */ (null);
  #paused = false;
  #skew = /** @type {number | null} */ (null); // what the engine's timestamps are ahead; null = not known yet
  #lanes = /** @type {Map<string, Lane>} */ (new Map()); // by kind
  #coming = /** @type {Map<RecordedTrack, TrackReader>} */ (new Map()); // tracks that are about to take over
  #trial = /** @type {TrackReader | null} */ (null); // of a higher rendition, which does not play
  #limited = false; // the line carries less than the player could show
  #rejected = /** @type {Set<string>} */ (new Set()); // codecs
  #loaded = /** @type {number | null} */ (null); // when the frames for a seek were there
  #handover = /** @type {Handover | null} */ (null); // of the last seek
  #closed = false;
  #replay;
  #engine;
  #options;

  /** Call seek to start it. @param {import("./replay.js").Replay} replay @param {import("./film.js").Engine} engine @param {Options} options */
  constructor(replay, engine, options) {
    this.#replay = replay;
    this.#engine = engine;
    this.#options = options;
  }

  /** @returns {number} */
  get position() {
    return this.#since === null ? this.#at : this.#at + this.#options.clock.now() - this.#since;
  }

  get replay() {
    return this.#replay;
  }

  get running() {
    return this.#since !== null;
  }

  /** Whether the clock stands still, or runs on without the video, which is late. */
  get stalled() {
    const video = this.#lanes.get("video");
    return !this.running || video !== undefined && this.#trails(video) && this.#lacks(video, this.position);
  }

  /** How much of all tracks has arrived beyond the position. */
  get ahead() {
    const lanes = [...this.#lanes.values()].filter((lane) => !this.#rests(lane));
    return lanes.length > 0 ? Math.max(Math.min(...lanes.map((lane) => this.#aheadOf(lane))), 0) : 0;
  }

  /** @param {boolean} paused */
  set paused(paused) {
    this.#paused = paused;
    this.tick();
  }

  /** @param {import("./film.js").Engine} engine that replaces one that is closed */
  set engine(engine) {
    this.#engine = engine;
    this.#rejected.clear();
    this.seek(this.position);
  }

  /** The renditions of a kind to choose from at the position, and the index of the one that plays. @param {"video" | "audio"} kind */
  choices(kind) {
    const tracks = this.#candidates(kind, this.position);
    return { list: tracks.map((t) => t.rendition), now: tracks.findIndex((t) => t === this.#lanes.get(kind)?.reader.track) };
  }

  /** @param {number} time @param {boolean} [paused] @param {Handover | null} [handover] */
  seek(time, paused = this.#paused, handover = null) {
    const playback = this;
    this.#paused = paused;
    this.#handover = handover;
    this.#stopReading();
    [this.#at, this.#since, this.#skew, this.#loaded, this.seeking, this.finished] = [time, null, null, null, true, false];
    this.#engine.follow({ get position() { return playback.position + (playback.#skew ?? 0); }, get running() { return playback.running; } });
    this.tick();
  }

  /** Does what is due. Call it about twenty times a second. */
  tick() {
    if (this.#closed || this.finished) return;
    this.#choose();
    const lanes = [...this.#lanes.values()];
    this.#putAudioFirst();
    for (const { reader } of lanes) reader.peek();
    const skew = lanes.find(({ reader }) => reader.skew !== null)?.reader.skew ?? null;
    if (skew !== null) this.#skew ??= Math.abs(skew) > FOREIGN ? skew : 0;
    if (this.#jump(lanes)) return;
    for (const lane of lanes) this.#feed(lane);
    this.#pace(lanes);
  }

  close() {
    this.#closed = true;
    this.#stopReading();
  }

  /** After a pause, audio is also fetched from the beginning of its group. Beside video it would get only half of the line. */
  #putAudioFirst() {
    const audio = this.#lanes.get("audio"), video = this.#lanes.get("video");
    if (video) video.reader.held = !this.#waitsForVideo && (this.seeking || audio?.reader.repeats === true);
  }

  /** @param {Lane[]} [kept] */
  #stopReading(kept = []) {
    for (const reader of this.#coming.values()) reader.close();
    this.#coming.clear();
    this.#try(undefined);
    for (const [kind, lane] of this.#lanes) if (!kept.includes(lane) && this.#lanes.delete(kind)) lane.reader.close();
  }

  /** The tracks of a kind that can play at a time. @param {"video" | "audio"} kind @param {number} time */
  #candidates(kind, time) {
    const tracks = this.#replay.tracks.filter(({ rendition }) => rendition.kind === kind && !this.#rejected.has(rendition.codec));
    const within = (/** @type {number} */ before, /** @type {number} */ after) => tracks.filter((t) => t.start - before <= time && time <= t.end + after);
    return [within(0, 0), within(GAP, 0), within(0, GAP)].find((list) => list.length > 0) ?? [];
  }

  /** @param {number} time @returns {RecordedTrack | undefined} */
  #audioAt(time) {
    const tracks = this.#candidates("audio", time);
    return tracks.find((t) => t.rendition.name === this.#options.audioTrack()) ?? tracks[0];
  }

  /** Whether the recording has audio at the position, so that it can play without video. */
  get #hasAudio() {
    const { position } = this, lane = this.#lanes.get("audio");
    if (!lane) return this.#audioAt(position) !== undefined;
    const ending = this.#replay.ended && this.#replay.reached <= position + GAP; // video is not begun for its last frames
    return lane.fed > position || ending || !(this.#rests(lane) || this.#exhausted(lane));
  }

  /** Measures the fetches, and has the rule choose among the tracks of video at the position. */
  #decide() {
    const { quality, clock } = this.#options, now = clock.now(), audio = this.#hasAudio, partial = !this.#engine.needsVideo;
    const all = this.#candidates("video", this.position), tracks = quality.wantsVideo({ needed: !partial || !audio, audio }) ? all : [];
    let bytes = this.#trial?.download.poll(now, 0) ?? 0;
    for (const reader of this.#coming.values()) bytes += reader.download.poll(now, Infinity);
    for (const lane of this.#lanes.values()) bytes += lane.reader.download.poll(now, this.#aheadOf(lane));
    const ahead = Math.min(...[...this.#lanes.values()].filter((lane) => !this.#exhausted(lane)).map((lane) => this.#aheadOf(lane)));
    const position = { time: this.position + (this.#skew ?? 0), waits: this.#waitsForVideo, ahead };
    const { play, trial, limited } = quality.decide(now, {
      ladder: tracks.map((t) => t.rendition), recorded: true, position, bytes, partial, trial: this.#trial?.download,
      video: this.#lanes.get("video")?.reader.download, audio: audio ? this.#lanes.get("audio")?.reader.download ?? new Arrivals() : undefined,
    });
    this.#limited = limited;
    if (all.length > 0 && !tracks[play]) this.#replay.timeline(all[0]); // it tells whether the run goes on when its audio stops
    return { video: tracks[play], step: play, trial: this.#paused ? undefined : tracks[trial] };
  }

  /** Reads the best track of each kind, and begins to fetch those that follow a change of format. */
  #choose() {
    const { position } = this, { video, step, trial } = this.#decide(), audio = this.#audioAt(position);
    const resting = [...this.#lanes.values()].filter((lane) => this.#rests(lane));
    const playing = [audio, video].flatMap((track) => (track && !resting.some(({ reader }) => reader.track === track) ? track.rendition : []));
    if (this.#engine.expect(playing)) this.#stopReading(resting);
    const later = video ? this.#candidates("video", position + GAP) : [];
    this.#take("audio", audio, this.#audioAt(position + GAP));
    this.#take("video", video, later[Math.min(step, later.length - 1)]);
    this.#try(trial);
    for (const [track, reader] of this.#coming) {
      if (position < track.start + GAP) reader.peek();
      else if (this.#coming.delete(track)) reader.close(); // another quality was chosen
    }
  }

  /** @param {"video" | "audio"} kind @param {RecordedTrack | undefined} track to read now @param {RecordedTrack | undefined} next soon */
  #take(kind, track, next) {
    const lane = this.#lanes.get(kind);
    if (lane?.reader.track !== track) {
      lane?.reader.close();
      this.#lanes.delete(kind);
      if (track) this.#begin(track);
    }
    if (next && next !== track && next.start > this.position && !this.#coming.has(next)) this.#coming.set(next, this.#read(next, next.start));
  }

  /** Fetches a track without playing it. The rule ends that within seconds. @param {RecordedTrack | undefined} track */
  #try(track) {
    if (this.#trial?.track !== track) {
      this.#trial?.close();
      this.#trial = track ? this.#read(track, this.position + FEED) : null;
    }
    this.#trial?.peek();
  }

  /** @param {RecordedTrack} track @param {number} time */
  #read(track, time) {
    const reader = new TrackReader(this.#replay, track, time, this.#options.clock, (bytes) => {
      this.#options.came(bytes);
      if (!this.running) this.tick();
    });
    const live = this.#handover?.audio;
    if (live && track.end === Infinity && alike(live.rendition, track.rendition)) reader.recent = live.recent;
    return reader;
  }

  /** @param {RecordedTrack} track */
  async #begin(track) {
    const { rendition } = track, from = this.position, tried = this.#trial?.track === track ? this.#trial : null;
    const reader = this.#coming.get(track) ?? tried ?? this.#read(track, from);
    const lane = { reader, begun: false, from, fed: -Infinity, joining: !this.seeking || this.#handover !== null };
    if (reader === tried) this.#trial = null;
    this.#coming.delete(track);
    this.#lanes.set(rendition.kind, lane);
    try {
      await this.#engine.begin(rendition);
      lane.begun = true;
    } catch {
      if (this.#lanes.get(rendition.kind) !== lane) return;
      const others = this.#candidates(rendition.kind, this.position).some((t) => t.rendition.codec !== rendition.codec), engine = this.#engine;
      if (!others) this.#options.failed(rendition); // which may bring another engine
      if (engine === this.#engine) this.#rejected.add(rendition.codec);
    }
    this.tick();
  }

  /** When a lane's next frame plays; undefined: it is not there. @param {Lane} lane */
  #nextOf({ reader }) {
    const frame = reader.peek();
    return frame && frame.from - (this.#skew ?? 0);
  }

  /** How much of a lane has arrived beyond the position. @param {Lane} lane */
  #aheadOf({ reader, fed }) {
    return Math.max(fed, reader.reach - (this.#skew ?? 0)) - this.position;
  }

  /** Whether a lane has no more to bring for now: its track has ended, or the run has gone on without it. @param {Lane} lane */
  #exhausted({ reader, fed }) {
    return reader.done || reader.drained && this.#replay.reached > fed + GAP;
  }

  /** Whether the position is in a long pause of a lane's track: longer than its groups are, or it would be a slide show. The engine
   * is told to play without it then, because Media Source Extensions wait for every track. @param {Lane} lane */
  #rests(lane) {
    const { position } = this, { reader, fed } = lane, since = fed === -Infinity ? lane.from : fed, long = Math.max(GAP, 2 * reader.step);
    if (fed > position) return false;
    const next = this.#nextOf(lane);
    if (next !== undefined) return this.#skew !== null && next > position + START && next > since + long;
    return reader.drained && this.#replay.reached > fed + long;
  }

  /** Moves on where nothing was recorded, and ends at the end. Returns whether there is nothing more to do. @param {Lane[]} lanes */
  #jump(lanes) {
    const { position } = this;
    if (lanes.some((lane) => lane.fed > position || !(lane.reader.peek() || this.#exhausted(lane)))) return false;
    const next = Math.min(...lanes.map((lane) => this.#nextOf(lane) ?? Infinity));
    const later = Math.min(...this.#replay.tracks.map((t) => t.start).filter((start) => start > position));
    const target = Math.min(next, later);
    if (target >= this.until) {
      this.finished = this.#replay.ended || this.until < Infinity && (target < Infinity || lanes.length > 0);
      this.seeking &&= !this.finished;
      this.#run(false);
      if (this.finished) this.#options.changed();
      return true;
    }
    if (target <= position + (this.seeking && lanes.every((lane) => lane.fed === -Infinity) ? 0 : GAP)) return false;
    if (later < next && later > position + GAP) {
      this.seek(later);
      return true;
    }
    this.#run(false);
    this.#at = target;
    return false;
  }

  /** @param {Lane} lane */
  #feed(lane) {
    const { reader } = lane, { rendition } = reader.track, position = this.position, skew = this.#skew;
    if (skew === null || !lane.begun) return;
    if (this.#trails(lane)) reader.catchUp(position);
    for (let frame = reader.peek(); frame && frame.from - skew <= position + FEED && !this.#rests(lane); frame = reader.peek()) {
      if (frame.from - skew >= this.until) break;
      reader.take();
      if (frame.first && frame.from - skew >= position) reader.download.due(this.#options.clock.now());
      lane.fed = Math.max(lane.fed, frame.to - skew);
      if (rendition.kind === "audio" && frame.to - skew < position - PREROLL) continue;
      this.#engine.put(rendition, /** @type {any} */ (this.#engine.open(rendition, frame.payload, frame.first, this)));
    }
    lane.joining &&= lane.fed < position + START;
    const exhausted = this.#exhausted(lane);
    if (exhausted) reader.rest();
    if (this.seeking && (exhausted || this.#rests(lane))) this.#engine.rest(rendition);
  }

  /** Whether the clock cannot run without video: the engine needs it, a seek has to show it, or there is nothing else. */
  get #waitsForVideo() {
    return this.#engine.needsVideo || this.seeking && !this.#handover || !this.#hasAudio;
  }

  /** Whether audio plays on when a lane of video is late, as it does live: after a switch or a pause, and on a line at its limit.
   * @param {Lane} lane */
  #trails(lane) {
    return lane.reader.track.rendition.kind === "video" && (lane.joining || this.#limited) && !this.#waitsForVideo;
  }

  /** Whether frames of a lane up to a time are still to come. @param {Lane} lane @param {number} time */
  #lacks(lane, time) {
    return !(lane.fed >= time || this.#exhausted(lane) || lane.begun && lane.reader.peek());
  }

  /** Stops the clock while a track has nothing to play, and starts it when all have enough. @param {Lane[]} lanes */
  #pace(lanes) {
    const { position, running } = this, needed = position + (running ? 0 : START);
    const awaited = lanes.filter((lane) => !this.#trails(lane));
    const starved = awaited.filter((lane) => (lane.begun || !running) && this.#lacks(lane, needed));
    const ready = lanes.length > 0 && starved.length === 0, now = this.#options.clock.now();
    if (ready) this.#loaded ??= now;
    const sought = this.seeking && ready && (!this.#waitsForVideo || this.#engine.settled || now - Number(this.#loaded) >= SETTLE);
    if (sought) this.seeking = false;
    this.#run(ready && !this.seeking && !this.#paused);
    if (running && starved.length > 0) {
      const fed = starved.map((lane) => lane.fed).filter(Number.isFinite);
      this.#at = Math.min(this.#at, ...fed); // a page that was asleep has missed nothing
    }
    if (sought) this.#options.changed();
  }

  /** @param {boolean} running */
  #run(running) {
    if (running === this.running) return;
    this.#at = this.position;
    this.#since = running ? this.#options.clock.now() : null;
    this.#engine.steer();
    this.#options.changed();
  }
}

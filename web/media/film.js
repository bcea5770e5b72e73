// Plays a broadcast of pictures and sound over the sessions that a chooser hands out.

import { isRemote } from "../abr/ladder.js";
import { Reception } from "../abr/reception.js";
import { Selection } from "../abr/selection.js";
import { Bell } from "../broadcast.js";
import { join } from "../moq.js";
import { alike } from "./catalog.js";
import { followCatalog, followTranscoded, subscribeToCatalog } from "./catalogs.js";
import { Liveness, nextGroup } from "./liveness.js";
import { broadcastOf, Renditions } from "./renditions.js";
import { Sequence } from "./sequence.js";

/** Milliseconds: how far behind the newest a group may be, how long a track that is not there is left alone, and how often
 * the player looks for what is late. */
const MAX_AGE = 2000, PAUSE = 500, TICK = 100;

/** Milliseconds: for how long after its last frame a track is resumed where it was, and how long the groups that it has missed
 * may then take, since relays send the newest first. Audio that is too late to be played would only hold up the rest. */
const RESUME = { video: 3000, audio: 1500 }, CATCH_UP = 500;

/** Milliseconds by which two timestamps of one clock differ at most. */
const SAME_CLOCK = 10_000;

/** What shows a broadcast: WebCodecs or Media Source Extensions.
 * @typedef {import("./codecs.js").Codecs | import("./buffers.js").Buffers} Engine */

/** Milliseconds of jitter buffer on a line at its limit, for a full queue and retransmissions. Over TCP, audio also waits for
 * those of video. */
const RESERVE = { WebTransport: 700, WebSocket: 1000 };

/** Priorities of subscriptions. Each lower step of video gets one more, so that a trial takes only what is left. */
const PRIORITY = { audio: 200, video: 128 };

/** Milliseconds: for how long after its last frame media counts as arriving, and how long a relay may take to answer a ping. */
const FLOWING = 2000, ANSWER = 1000;

/** @typedef {{ rendition: import("./catalog.js").Rendition, sequence: Sequence<any>, reception: Reception, liveness: Liveness,
 *   close: () => void, came: number, link: import("../chooser/link.js").Link | null, resumed: number, held: (() => void)[] | null }} Playing
 *   came: when its last frame did; link: over which, while that subscription lasts; resumed: when a subscription began to bring
 *   what it had missed; held: what a trial has brought, until the engine takes it */

export class Film extends EventTarget {
  #engine;
  #link = /** @type {import("../chooser/link.js").Link | null} */ (null); // the newest
  #session = /** @type {import("../moq.js").Session | null} */ (null);
  #broadcast = "";
  #publisher = ""; // "" = unknown
  #renewals = 0; // how often a publisher was forgotten
  #arrival = new Bell(); // rings when the broadcast is announced
  #renditions = new Renditions();
  #bytes = 0; // since the last choice of a rendition
  #trial = /** @type {Playing | null} */ (null);
  #playing = /** @type {Playing[]} */ ([]); // of a kind, the newest last: those before go on until it has taken over
  #paused = false;
  #suspended = false;
  #stamp = /** @type {number | null} */ (null); // of the newest frame, in milliseconds
  #audio = ""; // the name of the track that the viewer has chosen
  #came = -Infinity; // when the last frame did
  #delivered = /** @type {import("../chooser/link.js").Link | null} */ (null); // the link that it came over
  #pinged = Infinity; // since when the newest link owes an answer to a ping
  #timer;
  /** Which video plays, here and in recordings. */
  quality = new Selection();
  /** The least that the jitter buffer holds, in milliseconds. */
  buffer = 0;
  /** When the relay announced the broadcast; null: it is not live. @type {number | null} */
  announced = null;
  /** Whether it was live, and is no more. */
  ended = false;

  /** @param {Engine} engine */
  constructor(engine) {
    super();
    this.#engine = engine;
    this.quality.hidden = document.hidden;
    this.#timer = setInterval(() => this.#look(), TICK);
  }

  /** Whether the viewer has chosen audio alone. */
  get audioOnly() { return this.quality.audioOnly; }
  set audioOnly(audioOnly) { this.quality.audioOnly = audioOnly; }

  /** Tells the size of the player in device pixels, and whether it can be heard. */
  get viewer() { return this.quality.viewer; }
  set viewer(viewer) { this.quality.viewer = viewer; }

  /** Whether the line is too slow for the lowest rendition, or for the one that the viewer has chosen. */
  get slow() { return this.quality.slow; }

  /** The qualities of the picture, the best first, and the index of the one that plays. */
  get qualities() {
    const video = this.#list("video");
    return { list: video, now: video.findIndex((r) => r.name === this.#playing.find((p) => p.rendition.kind === "video")?.rendition.name) };
  }

  /** The audio tracks, and the index of the one that is chosen. */
  get audioTracks() {
    const audio = this.#list("audio");
    return { list: audio, now: Math.max(audio.findIndex((r) => r.name === this.#audio), audio.length > 0 ? 0 : -1) };
  }

  /** Whether the browser decodes the video or the audio only as a transcoder makes it, which no recording has. */
  get substituted() {
    return this.#renditions.substituted;
  }

  /** The name of the audio track that the viewer has chosen; "" = none. */
  get audioTrack() {
    return this.#audio;
  }

  /** Chooses an audio track, also one that is not there yet. @param {string} name */
  set audioTrack(name) {
    this.#audio = name;
    this.#choose();
  }

  /** Goes on with another engine. The caller has closed the one before. @param {Engine} engine */
  set engine(engine) {
    this.#leave(() => false);
    this.#renditions.rejected.clear();
    this.#engine = engine;
    if (!this.#suspended) engine.paused = this.#paused;
    this.#choose();
  }

  /** A film that is paused receives nothing, and resumes with the newest group. @param {boolean} paused */
  set paused(paused) {
    this.#engine.paused = this.#paused = paused;
    this.#choose();
    if (paused) this.#link?.idle();
  }

  /** A film that is suspended receives nothing, and leaves the engine to a recording. @param {boolean} suspended */
  set suspended(suspended) {
    this.#suspended = suspended;
    this.#stamp = null;
    this.#choose();
    if (suspended) this.#link?.idle();
  }

  /** The id under which an archive records it; "" = the publisher does not say. */
  get run() {
    return this.#renditions.source.run ?? "";
  }

  /** The newest catalog of the broadcast. @returns {import("./catalogs.js").Catalog} */
  get catalog() {
    return this.#renditions.source;
  }

  /** A text that changes whenever the timestamps may begin anew; "" = no publisher has described its tracks. */
  get source() {
    const { video, audio } = this.catalog;
    return video.length + audio.length > 0 ? `${this.#renewals} ${this.run}` : "";
  }

  /** The newest session, and the path of the broadcast in it; null = there has been none. */
  get connection() {
    return this.#session && { session: this.#session, path: this.#broadcast };
  }

  /** The timestamp of the newest frame, in milliseconds; null: nothing comes. */
  get edge() {
    return this.#arrives ? this.#stamp : null;
  }

  /** The timestamp that is on. The engine counts in those within the frames, which some publishers take from another clock. */
  get position() {
    const { edge } = this, { position } = this.#engine;
    return edge !== null && position !== null && Math.abs(edge - position) < SAME_CLOCK ? position : edge;
  }

  /** Whether anything comes, or else the picture is still: video without audio may send nothing then. */
  get flows() {
    if (this.#arrives) return true;
    const link = this.#link, answers = link?.signal.aborted === false && performance.now() - this.#pinged < ANSWER;
    return answers && !link.continuous && this.#playing.some((p) => p.link === link);
  }

  get #arrives() {
    return this.#playing.length > 0 && performance.now() - this.#came < FLOWING;
  }

  /** When the picture at a timestamp was taken, in milliseconds since 1970; null: the publisher does not say.
   * @param {number} pts in milliseconds */
  taken(pts) {
    const { wall } = this.#renditions.source;
    return wall === null ? null : wall + pts;
  }

  /** Nobody looks: pictures stop, the sound goes on. @param {boolean} hidden */
  set hidden(hidden) {
    this.quality.hidden = hidden;
    this.#choose();
    const receives = this.#playing.some((p) => this.#decodes(p.rendition));
    if (!receives && !this.#suspended) this.#link?.idle(); // that no frame comes is no fault of the relay
  }

  #say(type, detail) {
    this.dispatchEvent(new CustomEvent(type, { detail }));
  }

  /** Plays for as long as the link lasts. @param {import("../chooser/link.js").Link} link @param {string} broadcast */
  async play(link, broadcast) {
    const session = await join(link.transport);
    session.goingAway.then(() => link.leave());
    link.ping = () => this.#ping(session, broadcast);
    link.continuous = true;
    link.renew = (token) => session.renew(token);
    this.#link = link;
    this.#pinged = Infinity;
    this.#session = session;
    this.#broadcast = broadcast;
    this.announced = null;
    this.#say("session", { session, link, broadcast });
    this.#renditions.forgetFailures();
    for (const playing of this.#subscribed) if (this.#decodes(playing.rendition)) this.#subscribe(playing); // again, over the new session
    followTranscoded(session, broadcast, (catalog) => { if (session === this.#session) this.#renditions.transcoded = catalog; });
    const take = (/** @type {import("./catalogs.js").Catalog} */ catalog) => {
      this.#renditions.source = catalog;
      this.#choose();
    };
    let stop = () => {};
    link.signal.addEventListener("abort", () => stop());
    // The broadcast is usually live, so asking for its catalog now saves a round trip. It is read only after the announcement,
    // which says whose catalog it is.
    let early = /** @type {Promise<import("../moq.js").Track | null> | null} */ (subscribeToCatalog(session, broadcast).catch(() => null));
    for await (const { name, live, publisher = "" } of session.announced(broadcast, { publishers: true })) {
      if (name !== "") continue;
      stop(); // another publisher, perhaps
      if (session !== this.#session) continue; // the newer one decides
      if (live && publisher && this.#publisher && publisher !== this.#publisher) this.#renew(); // a standby has its own numbers and clock
      this.#publisher = publisher;
      this.announced = live ? this.announced ?? performance.now() : null;
      this.ended = !live;
      stop = live ? followCatalog(session, broadcast, { take, early, lost: () => link.idle() }) : () => {};
      if (!live) early?.then((track) => track?.close());
      early = null;
      this.#arrival.ring();
      if (live) continue;
      link.idle();
      this.#renew(); // whoever comes next counts and times anew
      this.#say("end");
    }
    throw new Error("the relay announces no more");
  }

  /** @param {import("../moq.js").Session} session @param {string} broadcast */
  async #ping(session, broadcast) {
    if (session === this.#session) this.#pinged = Math.min(this.#pinged, performance.now());
    await session.ping(broadcast);
    if (session === this.#session) this.#pinged = Infinity;
  }

  /** Forgets the publisher. */
  #renew() {
    this.#renewals++;
    this.#leave(() => false);
    this.#renditions.source = { video: [], audio: [], wall: null };
    this.#renditions.rejected.clear();
    this.#stamp = null;
    if (!this.#suspended) this.#engine.restart();
  }

  /** @param {"video" | "audio"} kind */
  #list(kind) {
    return this.#renditions.list(performance.now(), kind);
  }

  /** A rendition that the browser has refused stays chosen if there is no other, but is not subscribed to.
   * @param {import("./catalog.js").Rendition} rendition */
  #decodes({ codec }) {
    return !this.#renditions.rejected.has(codec);
  }

  /** The audio that is received, if there is any. */
  get #heard() {
    const audio = this.#newest("audio");
    return audio && this.#decodes(audio.rendition) ? audio : undefined;
  }

  /** The lowest video that the publisher sends itself. */
  get #original() {
    return this.catalog.video.findLast((r) => !isRemote(r));
  }

  /** Plays what is best now of each kind. */
  #choose() {
    const { list, now } = this.audioTracks, sound = list[now], link = this.#link;
    const audio = sound !== undefined && this.#decodes(sound);
    if (link) link.continuous = audio || this.#suspended || this.#delivered !== link;
    if (this.#paused || this.#suspended) return this.#leave(() => false);
    const ladder = this.quality.wantsVideo({ needed: this.#engine.needsVideo, audio }) ? this.#list("video") : [];
    const { play, trial, check, limited } = this.#decide(ladder), picture = ladder[play];
    this.#engine.cushion(this.buffer, limited ? RESERVE[this.#session.kind] : 0);
    if (this.#engine.expect([sound, picture].filter(Boolean))) this.#leave(() => false);
    this.#take("audio", sound);
    this.#take("video", picture, limited || this.#trial !== null);
    this.#try(check ?? ladder[trial]);
  }

  /** @param {import("./catalog.js").Rendition[]} ladder @returns {import("../abr/rule.js").Decision} */
  #decide(ladder) {
    const now = performance.now(), video = this.#newest("video"), audio = this.#heard;
    const decision = this.quality.decide(now, {
      ladder, original: this.#original, bytes: this.#bytes, partial: !this.#engine.needsVideo,
      video: video?.reception, audio: audio?.reception, trial: this.#trial?.reception,
    });
    this.#bytes = 0;
    if (decision.lagging && video) this.#renditions.failed(now, video.rendition);
    return decision;
  }

  /** @param {"video" | "audio"} kind @param {import("./catalog.js").Rendition} [wanted] none: nothing of the kind
   * @param {boolean} [narrow] the line has no room for the one before to go on until this one has caught up */
  #take(kind, wanted, narrow = false) {
    const engine = this.#engine, now = this.#newest(kind);
    if (now && wanted && alike(now.rendition, wanted)) return;
    const tried = wanted && this.#trial && alike(this.#trial.rendition, wanted) ? this.#trial : null;
    if (tried) this.#trial = null;
    this.#leave((p) => p === this.#trial || p.rendition.kind !== kind || (wanted && !narrow && engine.needs(p.rendition)));
    if (!wanted) return;
    const playing = tried ?? this.#prepare(wanted), { rendition } = playing;
    this.#playing.push(playing);
    this.#say("begin", kind);
    engine.begin(rendition).then(() => (tried ? this.#release(playing) : this.#subscribe(playing)), (err) => {
      console.warn(`track "${rendition.name}":`, err.message);
      if (this.#playing.includes(playing)) this.#reject(rendition);
    });
  }

  /** @param {import("./catalog.js").Rendition} rendition @returns {Playing} */
  #prepare(rendition) {
    const engine = this.#engine, sequence = new Sequence((frame) => engine.put(rendition, frame));
    const liveness = new Liveness((signal) => this.#awaitSource(rendition, sequence.newest, signal));
    return { rendition, sequence, reception: new Reception(), liveness, close() {}, came: -Infinity, link: null, resumed: -Infinity, held: null };
  }

  /** Resolves with whether the publisher has gone on without a rendition of another broadcast. Our transcoder keeps its source's
   * group numbers. @param {import("./catalog.js").Rendition} rendition @param {number} group its newest @param {AbortSignal} signal */
  async #awaitSource({ kind, track, transcoded }, group, signal) {
    if (kind === "audio") return true; // it never pauses
    const source = track ? transcoded?.from : this.#original?.name;
    return source !== undefined && nextGroup(this.#session, this.#broadcast, source, { after: track ? group : -1, signal });
  }

  /** Receives a rendition without playing it. The rule ends that within seconds. @param {import("./catalog.js").Rendition} [rendition] */
  #try(rendition) {
    if (this.#trial && rendition && alike(this.#trial.rendition, rendition)) return;
    if (this.#trial) this.#leave((p) => p !== this.#trial);
    if (rendition) this.#subscribe(this.#trial = { ...this.#prepare(rendition), held: [] });
  }

  /** Hands the engine what a trial has brought. @param {Playing} playing */
  #release(playing) {
    const { held } = playing;
    playing.held = null;
    if (this.#playing.includes(playing)) for (const deliver of held) deliver();
  }

  /** Goes on with another codec, or says that there is none. @param {import("./catalog.js").Rendition} rendition */
  #reject(rendition) {
    const { rejected } = this.#renditions;
    rejected.add(rendition.codec);
    if (this.#list(rendition.kind).every((r) => rejected.has(r.codec))) return this.#say("failed", rendition);
    this.#choose();
  }

  get #subscribed() {
    return this.#trial ? [...this.#playing, this.#trial] : this.#playing;
  }

  /** Ends all subscriptions but some. @param {(playing: Playing) => boolean} stays */
  #leave(stays) {
    const leaving = this.#subscribed.filter((p) => !stays(p));
    this.#playing = this.#playing.filter((p) => !leaving.includes(p));
    if (leaving.includes(this.#trial)) this.#trial = null;
    for (const playing of leaving) {
      playing.close();
      playing.liveness.reset();
      if (playing.rendition.kind !== "video") continue;
      playing.sequence.close();
      this.#engine.forget(playing.reception);
    }
  }

  /** Subscribes over the newest session. @param {Playing} playing */
  async #subscribe(playing) {
    const session = this.#session, link = this.#link;
    if (!this.#subscribed.includes(playing) || !session) return;
    const { rendition } = playing, step = this.#list("video").findIndex((r) => r.name === rendition.name);
    const priority = rendition.kind === "audio" ? PRIORITY.audio : Math.min(PRIORITY.video + step, PRIORITY.audio - 1);
    const before = playing.close;
    let over = false, track = /** @type {import("../moq.js").Track | null} */ (null);
    playing.close = () => { over = true; before(); track?.close(); };
    while (!over && !link.signal.aborted && session === this.#session) {
      const announced = this.#arrival.next;
      try {
        const start = performance.now() - playing.came < RESUME[rendition.kind] + this.buffer ? playing.sequence.next : -1;
        track = await session.subscribe(broadcastOf(rendition, this.#broadcast), rendition.track ?? rendition.name, { maxAge: MAX_AGE + this.buffer, priority, start });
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
        // not there yet, or no more; whether a track that broke off is gone, the next subscription shows
        if (err?.name !== "BrokenTrackError" && isRemote(rendition) && !over && !link.signal.aborted) this.#renditions.failed(performance.now(), rendition);
      }
      if (playing.link === link) playing.link = null;
      await Promise.race([announced, new Promise((wake) => { setTimeout(wake, PAUSE); })]);
    }
  }

  /** @param {Playing} playing @param {import("../chooser/link.js").Link} link @param {import("../moq.js").Group} group
   * @param {import("../moq.js").Track} track */
  async #group(playing, link, group, track) {
    const { rendition, sequence, reception } = playing;
    if (this.#playing.includes(playing) && sequence.foreign(performance.now(), group.sequence)) {
      group.close();
      const catalog = this.#renditions.source;
      this.#renew();
      this.#renditions.source = catalog;
      return this.#choose();
    }
    const put = sequence.begin(group.sequence, () => group.close());
    if (!put) return group.close();
    reception.follow(group, track.timescale);
    const deliver = (/** @type {() => void} */ action) => (playing.held ? playing.held.push(action) : action());
    let frames = 0;
    try {
      for await (const { payload, timestamp } of group) {
        if (this.#paused || this.#suspended) return;
        link.frame();
        this.#say("came", payload.length);
        this.#came = playing.came = performance.now();
        this.#delivered = playing.link = link;
        const pts = (timestamp / track.timescale) * 1000, first = frames++ === 0;
        this.#stamp = Math.max(this.#stamp ?? 0, pts);
        reception.frame(this.#came, pts, payload.length, first);
        deliver(() => put(this.#engine.open(rendition, payload, first, reception)));
      }
      deliver(() => put(null));
    } catch {
      // Given up: the next group goes on.
    }
  }

  /** The rendition of a kind that was chosen last. @param {"video" | "audio"} kind */
  #newest(kind) {
    return this.#playing.findLast((p) => p.rendition.kind === kind);
  }

  /** Counts what has arrived, and notices a broadcast that has stopped while ours goes on. @param {number} now @param {Playing} playing */
  #measure(now, playing) {
    const { rendition, reception, liveness } = playing, bytes = reception.poll(now), audio = this.#heard;
    this.#bytes += bytes;
    if (bytes > 0) return liveness.reset();
    if (!isRemote(rendition) || audio && now - audio.came >= PAUSE) return; // without audio it is the line that has stopped
    if (liveness.quiet(TICK, playing.came >= 0)) this.#renditions.failed(now, rendition);
  }

  /** Passes over what is late, and adapts to the line. */
  #look() {
    const now = performance.now();
    for (const playing of this.#subscribed) this.#measure(now, playing);
    for (const { reception, sequence, resumed } of this.#playing) {
      if (now - resumed >= CATCH_UP && sequence.advance((frame) => this.#engine.due(frame)) > 0) reception.missed(now);
    }
    const newest = this.#newest("video");
    this.#leave((p) => p === newest || p === this.#trial || p.rendition.kind !== "video" || this.#engine.needs(p.rendition));
    this.#choose();
  }

  close() {
    clearInterval(this.#timer);
    this.#leave(() => false);
    this.#engine.close();
  }
}

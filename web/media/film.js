// Plays a broadcast of pictures and sound over the sessions that a chooser hands out.

import { Selection } from "../abr/selection.js";
import { join } from "../moq.js";
import { followCatalog, followTranscoded, subscribeToCatalog } from "./catalogs.js";
import { Receiver, TICK } from "./receiver.js";
import { Renditions } from "./renditions.js";

/** Milliseconds by which two timestamps of one clock differ at most. */
const SAME_CLOCK = 10_000;

/** What shows a broadcast: WebCodecs or Media Source Extensions.
 * @typedef {import("./codecs.js").Codecs | import("./buffers.js").Buffers} Engine */

/** Milliseconds of jitter buffer on a line at its limit, for a full queue and retransmissions. Over TCP, audio also waits for
 * those of video. */
const RESERVE = { WebTransport: 700, WebSocket: 1000 };

/** Milliseconds: for how long after its last frame media counts as arriving, and how long a relay may take to answer a ping. */
const FLOWING = 2000, ANSWER = 1000;

export class Film extends EventTarget {
  #engine;
  #link = /** @type {import("../chooser/link.js").Link | null} */ (null); // the newest
  #session = /** @type {import("../moq.js").Session | null} */ (null);
  #broadcast = "";
  #publisher = ""; // "" = unknown
  #renewals = 0; // how often a publisher was forgotten
  #renditions = new Renditions();
  #receiver;
  #paused = false;
  #suspended = false;
  #audio = ""; // the name of the track that the viewer has chosen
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
  /** When the broadcast vanished, or the session was lost, although its publisher had not finished; null: that is not so.
   * @type {number | null} */
  interrupted = null;

  /** @param {Engine} engine */
  constructor(engine) {
    super();
    this.#engine = engine;
    this.#receiver = new Receiver(engine, this.#renditions, {
      buffer: () => this.buffer,
      stopped: () => this.#paused || this.#suspended,
      came: (bytes) => this.#say("came", bytes),
      begin: (kind) => this.#say("begin", kind),
      reject: (rendition, reason) => this.#reject(rendition, reason),
      foreign: () => this.#followForeign(),
    });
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
    return { list: video, now: video.findIndex((r) => r.name === this.#receiver.playing.find((p) => p.rendition.kind === "video")?.rendition.name) };
  }

  /** The audio tracks, and the index of the one that is chosen. */
  get audioTracks() {
    const audio = this.#list("audio");
    return { list: audio, now: Math.max(audio.findIndex((r) => r.name === this.#audio), audio.length > 0 ? 0 : -1) };
  }

  /** The audio that has arrived lately, which a recording need not wait for. @returns {import("./playback.js").Handover["audio"]} */
  get recentAudio() {
    const { rendition, recent } = this.#receiver.heard ?? {};
    return rendition && recent ? { rendition, recent } : undefined;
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
    this.#receiver.leaveAll();
    this.#renditions.rejected.clear();
    this.#engine = this.#receiver.engine = engine;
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
    this.#receiver.stamp = null;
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
    return this.#arrives ? this.#receiver.stamp : null;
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
    return answers && !link.continuous && this.#receiver.playing.some((p) => p.link === link);
  }

  get #arrives() {
    return this.#receiver.playing.length > 0 && performance.now() - this.#receiver.came < FLOWING;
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
    const receives = this.#receiver.playing.some((p) => this.#renditions.decodes(p.rendition));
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
    this.#receiver.connection = { session, link, broadcast };
    if (this.announced !== null) this.interrupted = performance.now();
    this.announced = null;
    this.#say("session", { session, link, broadcast });
    this.#renditions.forgetFailures();
    this.#receiver.resubscribe();
    followTranscoded(session, broadcast, (catalog) => { if (session === this.#session) this.#renditions.transcoded = catalog; });
    const take = (/** @type {import("./catalogs.js").Catalog} */ catalog) => {
      this.#renditions.source = catalog;
      this.#choose();
    };
    let stop = /** @type {ReturnType<typeof followCatalog>} */ (() => {}), complete = false;
    const finished = () => {
      complete = true;
      if (session === this.#session) this.interrupted = null;
    };
    link.signal.addEventListener("abort", () => stop());
    // The broadcast is usually live, so asking for its catalog now saves a round trip. It is read only after the announcement,
    // which says whose catalog it is.
    let early = /** @type {Promise<import("../moq.js").Track | null> | null} */ (subscribeToCatalog(session, broadcast).catch(() => null));
    for await (const { name, live, publisher = "" } of session.announced(broadcast, { publishers: true })) {
      if (name !== "") continue;
      stop({ awaitEnd: !live }); // the end of an announcement can overtake the end of its catalog
      if (session !== this.#session) continue; // the newer one decides
      if (live && publisher && this.#publisher && publisher !== this.#publisher) this.#renew(); // a standby has its own numbers and clock
      this.#publisher = publisher;
      this.announced = live ? this.announced ?? performance.now() : null;
      this.ended = !live;
      this.interrupted = live || complete ? null : performance.now();
      complete = false;
      if (live) stop = followCatalog(session, broadcast, { take, early, finished, lost: () => link.idle() });
      else early?.then((track) => track?.close());
      early = null;
      this.#receiver.arrival.ring();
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
    this.#receiver.leaveAll();
    this.#renditions.source = { video: [], audio: [], wall: null };
    this.#renditions.rejected.clear();
    this.#receiver.stamp = null;
    if (!this.#suspended) this.#engine.restart();
  }

  /** @param {"video" | "audio"} kind */
  #list(kind) {
    return this.#renditions.list(performance.now(), kind);
  }

  /** Plays what is best now of each kind. */
  #choose() {
    const { list, now } = this.audioTracks, sound = list[now], link = this.#link;
    const audio = sound !== undefined && this.#renditions.decodes(sound);
    if (link) link.continuous = audio || this.#suspended || this.#receiver.delivered !== link;
    if (this.#paused || this.#suspended) return this.#receiver.leaveAll();
    const ladder = this.quality.wantsVideo({ needed: this.#engine.needsVideo, audio }) ? this.#list("video") : [];
    const { play, trial, check, limited } = this.#decide(ladder), picture = ladder[play];
    this.#engine.cushion(this.buffer, limited ? RESERVE[this.#session.kind] : 0);
    if (this.#engine.expect([sound, picture].filter(Boolean))) this.#receiver.leaveAll();
    this.#receiver.take("audio", sound);
    this.#receiver.take("video", picture, limited || this.#receiver.trial !== null);
    this.#receiver.try(check ?? ladder[trial]);
  }

  /** @param {import("./catalog.js").Rendition[]} ladder @returns {import("../abr/rule.js").Decision} */
  #decide(ladder) {
    const now = performance.now(), video = this.#receiver.newest("video"), audio = this.#receiver.heard;
    const decision = this.quality.decide(now, {
      ladder, original: this.#renditions.original, bytes: this.#receiver.bytes, partial: !this.#engine.needsVideo,
      video: video?.reception, audio: audio?.reception, trial: this.#receiver.trial?.reception,
    });
    this.#receiver.bytes = 0;
    if (decision.lagging && video) this.#renditions.failed(now, video.rendition);
    return decision;
  }

  /** Goes on with another codec, or says that there is none. @param {import("./catalog.js").Rendition} rendition
   * @param {string} [reason] if it is not the codec */
  #reject(rendition, reason) {
    const { rejected } = this.#renditions;
    rejected.add(rendition.codec);
    if (this.#list(rendition.kind).every((r) => rejected.has(r.codec))) return this.#say("failed", { ...rendition, reason });
    this.#choose();
  }

  /** Another publisher has taken over without an announcement. */
  #followForeign() {
    const catalog = this.#renditions.source;
    this.#renew();
    this.#renditions.source = catalog;
    this.#choose();
  }

  /** Passes over what is late, and adapts to the line. */
  #look() {
    this.#receiver.look();
    this.#choose();
  }

  close() {
    clearInterval(this.#timer);
    this.#receiver.leaveAll();
    this.#engine.close();
  }
}

// Plays a broadcast of pictures and sound over the sessions that a chooser hands out.

import { Bell } from "../broadcast.js";
import { join } from "../moq.js";
import { alike, newestOnly, read } from "./catalog.js";
import { Lag, Quality } from "./quality.js";
import { Sequence } from "./sequence.js";

/** Milliseconds: how far behind the newest a group may be, how long a track that is not there is left alone, and how often
 * the player looks for what is late. */
const MAX_AGE = 2000, PAUSE = 500, TICK = 100;

/** Milliseconds: for how long after its last frame a track is resumed where it was, and how long the groups that it has missed
 * may then take, since relays send the newest first. */
const RESUME = 3000, CATCH_UP = 500;

/** Milliseconds by which two timestamps of one clock differ at most. */
const SAME_CLOCK = 10_000;

/** What shows a broadcast: WebCodecs or Media Source Extensions.
 * @typedef {import("./codecs.js").Codecs | import("./buffers.js").Buffers} Engine */

/** @typedef {{ rendition: import("./catalog.js").Rendition, sequence: Sequence<any>, lag: Lag, close: () => void,
 *   came: number, resumed: number }} Playing came: when its last frame did; resumed: when a subscription began to bring what it had missed */

/** @param {import("../moq.js").Session} session @param {string} broadcast */
function subscribeToCatalog(session, broadcast) {
  return session.subscribe(broadcast, "catalog.json", { priority: 255 });
}

export class Film extends EventTarget {
  #engine;
  #link = /** @type {import("../chooser/link.js").Link | null} */ (null); // the newest
  #session = /** @type {import("../moq.js").Session | null} */ (null);
  #broadcast = "";
  #publisher = ""; // "" = unknown
  #arrival = new Bell(); // rings when the broadcast is announced
  #catalog = /** @type {ReturnType<typeof read>} */ ({ video: [], audio: [], wall: null });
  #playing = /** @type {Playing[]} */ ([]); // of a kind, the newest last: those before go on until it has taken over
  #hidden = document.hidden;
  #paused = false;
  #suspended = false;
  #stamp = /** @type {number | null} */ (null); // of the newest frame, in milliseconds
  #rejected = /** @type {Set<string>} */ (new Set()); // codecs of this publisher that the browser does not decode
  #audio = ""; // the name of the track that the viewer has chosen
  #came = -Infinity; // when the last frame did
  #timer;
  quality = new Quality();
  /** When the relay announced the broadcast; null: it is not live. @type {number | null} */
  announced = null;
  /** Whether it was live, and is no more. */
  ended = false;

  /** @param {Engine} engine */
  constructor(engine) {
    super();
    this.#engine = engine;
    this.#timer = setInterval(() => this.#look(), TICK);
  }

  /** The qualities of the picture, the best first, and the index of the one that plays. */
  get qualities() {
    const { video } = this.#catalog;
    return { list: video, now: video.findIndex((r) => r.name === this.#playing.find((p) => p.rendition.kind === "video")?.rendition.name) };
  }

  /** The audio tracks, and the index of the one that is chosen. */
  get audioTracks() {
    const { audio } = this.#catalog;
    return { list: audio, now: Math.max(audio.findIndex((r) => r.name === this.#audio), audio.length > 0 ? 0 : -1) };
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
    this.#rejected.clear();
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
    return this.#catalog.run ?? "";
  }

  /** The timestamp of the newest frame, in milliseconds; null: nothing comes. */
  get edge() {
    return this.flows ? this.#stamp : null;
  }

  /** The timestamp that is on. The engine counts in those within the frames, which some publishers take from another clock. */
  get position() {
    const { edge } = this, { position } = this.#engine;
    return edge !== null && position !== null && Math.abs(edge - position) < SAME_CLOCK ? position : edge;
  }

  /** Whether anything comes. */
  get flows() {
    return this.#playing.length > 0 && performance.now() - this.#came < 2000;
  }

  /** When the picture at a timestamp was taken, in milliseconds since 1970; null: the publisher does not say.
   * @param {number} pts in milliseconds */
  taken(pts) {
    return this.#catalog.wall === null ? null : this.#catalog.wall + pts;
  }

  /** Nobody looks: pictures stop, the sound goes on. @param {boolean} hidden */
  set hidden(hidden) {
    this.#hidden = hidden;
    this.#choose();
    if (this.#playing.length === 0) this.#link?.idle(); // that no frame comes is no fault of the relay
  }

  #say(type, detail) {
    this.dispatchEvent(new CustomEvent(type, { detail }));
  }

  /** Plays for as long as the link lasts. @param {import("../chooser/link.js").Link} link @param {string} broadcast */
  async play(link, broadcast) {
    const session = await join(link.transport);
    session.goingAway.then(() => link.leave());
    link.ping = () => session.ping(broadcast);
    this.#link = link;
    this.#session = session;
    this.#broadcast = broadcast;
    this.announced = null;
    this.#say("session", { session, link, broadcast });
    for (const playing of this.#playing) this.#subscribe(playing); // again, over the new session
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
      stop = live ? this.#read(link, session, broadcast, early) : () => {};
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

  /** Forgets the publisher. */
  #renew() {
    this.#leave(() => false);
    this.#catalog = { video: [], audio: [], wall: null };
    this.#rejected.clear();
    this.#stamp = null;
    if (!this.#suspended) this.#engine.restart();
  }

  /** Follows the catalog until the function that it returns is called.
   * @param {import("../chooser/link.js").Link} link @param {import("../moq.js").Session} session @param {string} broadcast
   * @param {Promise<import("../moq.js").Track | null> | null} early a subscription to begin with, unless it was refused */
  #read(link, session, broadcast, early) {
    const quit = new AbortController();
    (async () => {
      for (let track = await early; track || !quit.signal.aborted; track = null) {
        try {
          await this.#catalogs(track ?? await subscribeToCatalog(session, broadcast), quit.signal);
        } catch {
          // not there yet, or no more
        }
        if (quit.signal.aborted) return;
        link.idle();
        await new Promise((wake) => { setTimeout(wake, PAUSE); });
      }
    })();
    return () => quit.abort();
  }

  /** @param {import("../moq.js").Track} track @param {AbortSignal} signal */
  async #catalogs(track, signal) {
    if (signal.aborted) return track.close();
    signal.addEventListener("abort", () => track.close());
    const isNewest = newestOnly();
    for await (const group of track) {
      for await (const { payload } of group) {
        if (!isNewest(performance.now(), group.sequence)) break;
        this.#adopt(read(JSON.parse(new TextDecoder().decode(payload))));
        break; // more of a group would be changes to it, which nobody publishes
      }
    }
  }

  /** Plays what is best now of each kind. */
  #choose() {
    if (this.#paused || this.#suspended) return this.#leave(() => false);
    const { video, audio } = this.#catalog, unseen = this.#hidden && !this.#engine.needsVideo;
    const sound = audio[this.audioTracks.now], picture = unseen ? undefined : video[this.quality.choose(performance.now(), Math.max(1, video.length))];
    if (this.#engine.expect([sound, picture].filter(Boolean))) this.#leave(() => false);
    this.#take("audio", sound);
    this.#take("video", picture);
  }

  /** @param {"video" | "audio"} kind @param {import("./catalog.js").Rendition} [rendition] none: nothing of the kind */
  #take(kind, rendition) {
    const engine = this.#engine, now = this.#playing.findLast((p) => p.rendition.kind === kind);
    if (now && rendition && alike(now.rendition, rendition)) return;
    this.#leave((p) => p.rendition.kind !== kind || (rendition && engine.needs(p.rendition)));
    if (!rendition) return;
    const playing = { rendition, sequence: new Sequence((frame) => engine.put(rendition, frame)), lag: new Lag(), close() {}, came: -Infinity, resumed: -Infinity };
    this.#playing.push(playing);
    this.#say("begin", kind);
    engine.begin(rendition).then(() => this.#subscribe(playing), (err) => {
      console.warn(`track "${rendition.name}":`, err.message);
      if (this.#playing.includes(playing)) this.#reject(rendition);
    });
  }

  /** Goes on with another codec, or says that there is none. @param {import("./catalog.js").Rendition} rendition */
  #reject(rendition) {
    this.#rejected.add(rendition.codec);
    if (this.#catalog[rendition.kind].every((r) => this.#rejected.has(r.codec))) return this.#say("failed", rendition);
    this.#adopt(this.#catalog);
  }

  /** Plays a catalog, without the codecs that were rejected while there are others. @param {ReturnType<typeof read>} catalog */
  #adopt(catalog) {
    for (const kind of /** @type {const} */ (["video", "audio"])) {
      const others = catalog[kind].filter((r) => !this.#rejected.has(r.codec));
      if (others.length > 0) catalog[kind] = others;
    }
    this.#catalog = catalog;
    this.#choose();
  }

  /** Ends all subscriptions but some. @param {(playing: Playing) => boolean} stays */
  #leave(stays) {
    const all = this.#playing;
    this.#playing = all.filter(stays);
    for (const playing of all) if (!this.#playing.includes(playing)) playing.close();
  }

  /** Subscribes over the newest session. @param {Playing} playing */
  async #subscribe(playing) {
    const session = this.#session, link = this.#link;
    if (!this.#playing.includes(playing) || !session) return;
    const { kind } = playing.rendition;
    const before = playing.close;
    let over = false, track = /** @type {import("../moq.js").Track | null} */ (null);
    playing.close = () => { over = true; before(); track?.close(); };
    while (!over && !link.signal.aborted && session === this.#session) {
      const announced = this.#arrival.next;
      try {
        const start = performance.now() - playing.came < RESUME ? playing.sequence.next : -1;
        track = await session.subscribe(this.#broadcast, playing.rendition.name, { maxAge: MAX_AGE, priority: kind === "audio" ? 200 : 128, start });
        if (over) return track.close();
        playing.lag = new Lag(); // another relay may be further away
        before(); // the session before is not needed any more
        let resumes = start >= 0;
        for await (const group of track) {
          if (resumes) playing.resumed = performance.now();
          resumes = false;
          this.#group(playing, link, group, track);
        }
      } catch {
        // not there yet, or no more
      }
      await Promise.race([announced, new Promise((wake) => { setTimeout(wake, PAUSE); })]);
    }
  }

  /** @param {Playing} playing @param {import("../chooser/link.js").Link} link @param {import("../moq.js").Group} group
   * @param {import("../moq.js").Track} track */
  async #group(playing, link, group, track) {
    const { rendition, sequence } = playing;
    if (this.#playing.includes(playing) && sequence.foreign(performance.now(), group.sequence)) {
      group.close();
      const catalog = this.#catalog;
      this.#renew();
      this.#catalog = catalog;
      return this.#choose();
    }
    const put = sequence.begin(group.sequence, () => group.close());
    if (!put) return group.close();
    let first = true;
    try {
      for await (const { payload, timestamp } of group) {
        if (this.#paused || this.#suspended) return;
        link.frame();
        this.#say("came", payload.length);
        this.#came = playing.came = performance.now();
        this.#stamp = Math.max(this.#stamp ?? 0, (timestamp / track.timescale) * 1000);
        put(this.#engine.open(rendition, payload, first, track));
        first = false;
        if (rendition.kind === "video" && playing.lag.arrived(this.#came, (timestamp / track.timescale) * 1000)) this.#congested(playing, track);
      }
      put(null);
    } catch {
      // Given up: the next group goes on.
    }
  }

  /** Takes a lower quality if there is one. The higher one ends at once: it would keep the link full, and the sound waiting.
   * @param {Playing} playing @param {import("../moq.js").Track} track */
  #congested(playing, track) {
    if (playing !== this.#newest) return;
    this.quality.congested(performance.now());
    this.#choose();
    if (playing === this.#newest) return;
    this.#leave((p) => p !== playing);
    playing.sequence.close();
    this.#engine.forget(track);
  }

  /** The quality of the picture that was chosen last. */
  get #newest() {
    return this.#playing.findLast((p) => p.rendition.kind === "video");
  }

  /** Passes over what is late, and changes the quality where that happens often. */
  #look() {
    for (const { rendition, sequence, resumed } of this.#playing) {
      if (performance.now() - resumed < CATCH_UP) continue;
      const passed = sequence.advance((frame) => this.#engine.due(frame));
      if (passed > 0 && rendition.kind === "video") this.quality.missed(performance.now(), passed);
    }
    const newest = this.#newest;
    this.#leave((p) => p === newest || p.rendition.kind !== "video" || this.#engine.needs(p.rendition));
    if (this.#catalog.video.length > 1) this.#choose();
  }

  close() {
    clearInterval(this.#timer);
    this.#leave(() => false);
    this.#engine.close();
  }
}

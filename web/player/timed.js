// Gives the page timed events and the messages of data tracks when their frame is shown. It reads only what the page
// has asked for. To the page, times are in seconds; inside they are milliseconds on the video's clock.

import { API_EVENTS, EVENT_TYPE, MAX_DATA_TRACKS } from "../media/records.js";
import { Feed } from "./feed.js";
import { BEAT, Playhead } from "./playhead.js";
import { gap, Schedule } from "./schedule.js";

/** What is stamped up to so long after the last frame still belongs to it. */
const TAIL = 100;

/** late: by how much the frame on screen is past mediaTime. @typedef {{ mediaTime: number, late: number }} Timing */

/** @typedef {object} TimedTrackEvents
 * @property {CustomEvent<Timing & { type: string, value: any, id: string, duration: number, track: string }>} event
 * @property {CustomEvent<Timing & { bytes: Uint8Array, text: string }>} message
 * @property {CustomEvent<{ reason: string, track: string }>} gap */

/** Sends "event" or "message", and "gap", until it is closed.
 * @typedef {{ close(): void, addEventListener<Type extends keyof TimedTrackEvents>(type: Type,
 *   listener: (event: TimedTrackEvents[Type]) => void, options?: AddEventListenerOptions | boolean): void
 * } & EventTarget} TimedTrack */

/** @typedef {{ target: TimedTrack, schedule: Schedule, feeds: Map<string, Feed> }} Subscription */

/** What it needs of a screen.
 * @typedef {Pick<import("./screen.js").Screen, "film" | "rewind" | "progress">} Stage */

export class Timed {
  #stage = /** @type {Stage | null} */ (null);
  #hls = false;
  #subscriptions = /** @type {Map<string | null, Subscription>} */ (new Map()); // by data track; null = the events
  #playhead = new Playhead();
  #live = ""; // the source that has played live last; "" = none since the viewer has moved
  #reached = -Infinity; // its newest frame
  #replay = /** @type {import("../media/replay.js").Replay | null} */ (null); // that the feeds read
  #beating = false;
  #clock;
  #open;

  /** @param {Pick<typeof import("../chooser/clock.js").clock, "sleep">} clock
   * @param {import("./feed.js").OpenReader} [open] */
  constructor(clock, open) {
    this.#clock = clock;
    this.#open = open;
  }

  /** Begins anew on a screen, or stops. Subscriptions stay. @param {Stage | null} stage */
  set stage(stage) {
    this.#stage = stage;
    this.#hls = false;
    this.moved(false);
    this.#run();
  }

  /** The player has fallen back to HLS, of which browsers give a page neither events nor tracks. */
  fallBack() {
    this.stage = null;
    this.#hls = true;
    for (const { schedule } of this.#subscriptions.values()) schedule.report(gap("hls", ""));
    queueMicrotask(() => this.#release());
  }

  /** @param {string | null} name of a data track; null = all event timelines @returns {TimedTrack} */
  subscribe(name) {
    const known = this.#subscriptions.get(name);
    if (known) return known.target;
    if (name !== null && this.#subscriptions.size - Number(this.#subscriptions.has(null)) >= MAX_DATA_TRACKS) {
      throw new DOMException(`${MAX_DATA_TRACKS} data tracks are open already`, "QuotaExceededError");
    }
    const close = () => {
      if (this.#subscriptions.get(name) !== subscription) return;
      this.#subscriptions.delete(name);
      closeFeeds(subscription);
      subscription.schedule.seek();
    };
    const target = /** @type {TimedTrack} */ (Object.assign(new EventTarget(), { close }));
    /** @type {Subscription} */
    const subscription = { target, schedule: new Schedule(), feeds: new Map() };
    this.#subscriptions.set(name, subscription);
    if (this.#hls) {
      subscription.schedule.report(gap("hls", ""));
      queueMicrotask(() => this.#release()); // when the page has added its listeners
    }
    this.#run();
    return target;
  }

  /** A frame has gone on screen. @param {number} pts */
  shown(pts) {
    if (!this.#stage || this.#subscriptions.size === 0) return;
    this.#followSource(this.#stage);
    this.#playhead.shown(pts, this.#stage.progress.position);
    this.#release();
  }

  /** Playback is about to go on elsewhere. @param {boolean} played to its end, and not because the viewer seeks */
  moved(played) {
    const end = played ? this.#end : null;
    for (const subscription of this.#subscriptions.values()) {
      closeFeeds(subscription);
      if (end === null) subscription.schedule.seek();
      else subscription.schedule.cut(end);
    }
    this.#playhead = new Playhead();
    this.#live = "";
    this.#reached = -Infinity;
  }

  async #run() {
    if (this.#beating) return;
    this.#beating = true;
    await null; // the page adds its listeners first
    while (this.#stage && this.#subscriptions.size > 0) {
      this.#beat(this.#stage);
      await this.#clock.sleep(BEAT);
    }
    this.#beating = false;
    this.moved(false);
  }

  /** @param {Stage} stage */
  #beat(stage) {
    this.#followSource(stage);
    const place = this.#place(stage);
    if (place) for (const [name, subscription] of this.#subscriptions) this.#feed(name, subscription, place);
    for (const { schedule } of this.#subscriptions.values()) schedule.pass(BEAT);
    this.#playhead.beat(stage.progress);
    this.#release();
  }

  /** Notices a takeover, and a pause that has changed from the live broadcast to its recording. @param {Stage} stage */
  #followSource({ film, rewind: { playback } }) {
    const live = playback ? "" : film.source, replay = playback?.replay ?? null;
    if (live && this.#live && live !== this.#live) {
      this.moved(true);
      for (const { schedule } of this.#subscriptions.values()) schedule.report(gap("takeover", ""));
    }
    if (live || playback) this.#live = live;
    if (live) this.#reached = film.edge ?? this.#reached;
    if (replay === this.#replay) return;
    this.#replay = replay;
    for (const [name, subscription] of this.#subscriptions) {
      const cursor = name === null ? null : subscription.feeds.get(name)?.cursor; // a recording has the same numbers
      closeFeeds(subscription);
      if (name === null || !cursor) continue;
      subscription.feeds.set(name, this.#newFeed({ name, eventType: "" }, subscription, cursor));
    }
  }

  /** null = there is nothing to read at the moment. @param {Stage} stage @returns {import("./feed.js").Place | null} */
  #place({ film, rewind: { playback } }) {
    if (!playback) {
      return film.source && film.connection ? { ...film.connection, catalog: film.catalog, recording: null } : null;
    }
    const { replay, position } = playback, index = (/** @type {string} */ track) => replay.dataIndex(track);
    if (!replay.connection) return null;
    const { connection: { session }, path, catalog } = replay;
    return { session, path, catalog, recording: { position, index } };
  }

  /** Reads the tracks of a subscription. @param {string | null} name @param {Subscription} subscription
   * @param {import("./feed.js").Place} place */
  #feed(name, subscription, place) {
    const { feeds, schedule } = subscription, tracks = name === null ? timelinesOf(place) : [{ name, eventType: "" }];
    if (place.recording) schedule.begin(place.recording.position);
    for (const [other, feed] of feeds) {
      if (tracks.some((track) => track.name === other)) continue;
      feeds.delete(other);
      feed.close();
    }
    for (const track of tracks) {
      const feed = feeds.get(track.name) ?? this.#newFeed(track, subscription);
      feeds.set(track.name, feed);
      feed.beat(place);
    }
  }

  /** @param {import("../media/records.js").ListedTrack} track @param {Subscription} subscription
   * @param {import("./feed.js").Cursor} [cursor] */
  #newFeed(track, { schedule }, cursor) {
    return new Feed(track, schedule, { cursor, open: this.#open });
  }

  /** The time at which what has played ends. A source that is over has reached at least the time of its last message,
   * although it may have stopped before it had encoded that frame. */
  get #end() {
    const playback = this.#stage?.rewind.playback;
    if (playback && !atEndOfRun(playback)) return Math.min(playback.position + TAIL, playback.until - 1);
    const feeds = [...this.#subscriptions.values()].flatMap(({ feeds }) => [...feeds]);
    const sent = feeds.filter(([name]) => name !== API_EVENTS).map(([, feed]) => feed.newest);
    return Math.max(playback?.position ?? this.#reached, ...sent) + TAIL;
  }

  /** How far the viewer has come; null = nothing plays. */
  get #time() {
    if (!this.#stage) return null;
    const { film, rewind: { playback }, progress } = this.#stage;
    if (playback ? playback.finished : this.#live && !film.source) return this.#end;
    return playback?.seeking ? null : this.#playhead.time(progress);
  }

  /** Sends what is due. A listener may seek, so the time is read anew for each item. */
  #release() {
    for (const { target, schedule } of [...this.#subscriptions.values()]) {
      for (let due = schedule.next(this.#time); due; due = schedule.next(this.#time)) {
        const { item: { type, detail, time }, late } = due;
        if (type !== "gap") Object.assign(detail, { mediaTime: time / 1000, late: late / 1000 });
        target.dispatchEvent(new CustomEvent(type, { detail }));
      }
    }
  }
}

/** @param {Subscription} subscription */
function closeFeeds({ feeds }) {
  for (const feed of feeds.values()) feed.close();
  feeds.clear();
}

/** Whether a recording has played to the end of its run, and not only to where that went off the air.
 * @param {import("../media/playback.js").Playback} playback */
function atEndOfRun({ finished, until, replay }) {
  return finished && replay.ended && replay.tracks.every(({ end }) => end <= until + TAIL);
}

/** The event timelines of what plays. Only a recording lists that of the control API.
 * @param {import("./feed.js").Place} place */
function timelinesOf({ catalog: { dataTracks = [] }, recording }) {
  const listed = dataTracks.filter(({ eventType }) => eventType !== "");
  if (recording) return listed;
  return [...listed.filter(({ name }) => name !== API_EVENTS), { name: API_EVENTS, eventType: EVENT_TYPE }];
}

// The recording of one run of a broadcast, which an archive publishes as NAME/.rewind/RUN.hang: its catalog, its timelines
// and its groups. Times are in milliseconds.

import { bestFirst } from "../abr/ladder.js";
import { alike, audioOrder, read } from "./catalog.js";
import { needsTimestamp, selfContained } from "./samples.js";
import { readListing } from "./spans.js";
import { Timeline } from "./timeline.js";

/** Milliseconds for which a track that is not there is left alone. */
const PAUSE = 500;

/** The longest such pause for timeline.json, which older archives do not have. */
const LONG_PAUSE = 60_000;

/** The longest such pause for the timeline of a data track, which the catalog does not list yet. */
const DATA_PAUSE = 2000;

/** Timelines of data tracks that are followed. */
const MAX_INDEXES = 128;

/** Recorded tracks that are read. Each change of format adds one. */
const MOST = 1024;

/** prefix: under which this relay has the runs of the broadcast.
 * @typedef {{ session: import("../moq.js").Session, link: import("../chooser/link.js").Link, prefix: string }} Connection */

/** @typedef {object} RecordedTrack
 * @property {import("./catalog.js").Rendition} rendition
 * @property {string} timeline the name of that track
 * @property {number} start
 * @property {number} end Infinity until it has ended
 * @property {number} firstGroup a track that changes its format under one name counts as one for each format
 * @property {number} lastGroup Infinity for the newest format */

/** The timeline of a data track. absent: the archive has refused it. @typedef {{ timeline: Timeline, absent: boolean }} DataIndex */

export class Replay {
  /** What the publisher's newest catalog says. @type {import("./catalogs.js").Catalog} */
  catalog = { video: [], audio: [], wall: null };
  /** The best video first. Audio is in the publisher's order, since the first is the default, as it is live. @type {RecordedTrack[]} */
  tracks = [];
  /** Whether the run is over. */
  ended = false;
  /** The spans of the broadcast; null: the archive lists none; undefined: it has not answered on this connection.
   * @type {import("./spans.js").Listing | null | undefined} */
  listing = undefined;
  #connection = /** @type {Connection | null} */ (null);
  #over = new AbortController(); // of the connection
  #timelines = /** @type {Map<string, Timeline>} */ (new Map());
  #timescales = /** @type {Map<string, number>} */ (new Map()); // by track
  #indexes = /** @type {Map<string, DataIndex>} */ (new Map()); // by data track
  #pages = /** @type {Map<number, import("./spans.js").Span[] | undefined>} */ (new Map()); // of the listing; undefined: it has not come
  #awaited = /** @type {Set<object>} */ (new Set()); // groups of which frames are due
  #run;
  #clock;
  #changed;

  /** @param {string} run @param {Pick<typeof import("../chooser/clock.js").clock, "sleep">} clock @param {() => void} changed */
  constructor(run, clock, changed) {
    this.#run = run;
    this.#clock = clock;
    this.#changed = changed;
  }

  /** Where it is announced; null: nowhere at the moment. */
  get connection() {
    return this.#connection;
  }

  set connection(connection) {
    if (connection === this.#connection) return;
    this.#over.abort();
    this.#over = new AbortController();
    this.#connection = connection;
    this.listing = undefined;
    this.#follow("timeline.json", (json) => { this.listing = readListing(json); }, () => { this.listing ??= null; });
    this.#follow("catalog.json", (catalog) => this.#describe(catalog));
    for (const [name, timeline] of this.#timelines) this.#follow(name, (records, whole) => timeline.add(records, whole));
    this.#indexes.clear();
    this.#pages.clear();
  }

  /** When the newest group begins, of the timelines that are followed; -Infinity: unknown. */
  get newest() {
    return Math.max(...[...this.#timelines.values()].map((timeline) => timeline.last?.time ?? -Infinity));
  }

  /** How long a group lasts, in the followed timeline that has the longest. */
  get step() {
    return Math.max(0, ...[...this.#timelines.values()].map((timeline) => timeline.step));
  }

  /** A time that the run is known to have reached. */
  get reached() {
    return Math.max(this.newest, ...this.tracks.map((t) => (t.end < Infinity ? t.end : t.start)));
  }

  /** A track's timeline, which is empty until it has arrived. It is followed from the first call on: it can be megabytes.
   * @param {RecordedTrack} track */
  timeline({ timeline: name }) {
    const known = this.#timelines.get(name), timeline = known ?? new Timeline();
    this.#timelines.set(name, timeline);
    if (!known) this.#follow(name, (records, whole) => timeline.add(records, whole));
    return timeline;
  }

  /** The spans of a page of the listing, which is followed from the first call on; undefined: it has not come. @param {number} number */
  page(number) {
    if (!this.#pages.has(number)) {
      const take = (/** @type {unknown} */ json) => this.#pages.set(number, readListing(json)?.spans ?? []);
      this.#pages.set(number, undefined);
      this.#follow(`timeline.json.${number}`, take, () => this.#pages.set(number, this.#pages.get(number) ?? []));
    }
    return this.#pages.get(number);
  }

  /** A data track's timeline, which is followed from the first call on, until the connection changes.
   * @param {string} track @returns {DataIndex} */
  dataIndex(track) {
    const known = this.#indexes.get(track), index = known ?? { timeline: new Timeline(), absent: this.#indexes.size >= MAX_INDEXES };
    if (known || index.absent) return index;
    this.#indexes.set(track, index);
    const add = (/** @type {unknown} */ records, /** @type {boolean} */ whole) => index.timeline.add(records, whole);
    this.#follow(`${track}.timeline`, add, () => { index.absent = true; }, DATA_PAUSE);
    return index;
  }

  /** Yields the payloads of a group. Throws as Session.fetch does, and when the connection changes.
   * @param {RecordedTrack} track @param {{ sequence: number }} group @param {AbortSignal} signal
   * @param {(response: import("../moq.js").Group) => void} answered is called when the group begins to arrive */
  async *fetch({ rendition }, group, signal, answered) {
    const { session, link } = this.#connected;
    if (this.#awaited.size === 0 && link.served) link.frame(); // from now on the chooser expects frames
    this.#awaited.add(group);
    const { signal: over, release } = either(signal, this.#over.signal);
    try {
      const options = { priority: rendition.kind === "audio" ? 200 : 128, signal: over };
      const timescale = needsTimestamp(rendition) ? await this.#timescale(session, rendition.name) : 0;
      const response = await session.fetch(this.path, rendition.name, group.sequence, options);
      answered(response);
      for await (const frame of response) {
        this.#awaited.add(group);
        link.frame();
        yield selfContained(rendition, frame, timescale);
      }
    } finally {
      release();
      this.rest(group, link);
    }
  }

  /** The timescale of a track, which the answer to a fetch does not tell. @param {import("../moq.js").Session} session @param {string} name */
  async #timescale(session, name) {
    const timescale = this.#timescales.get(name) ?? await session.timescale(this.path, name);
    this.#timescales.set(name, timescale);
    return timescale;
  }

  /** Says that no frame of a group is due, so that the chooser does not take the silence for a dead relay. @param {object} group */
  rest(group, link = this.#connection?.link) {
    if (this.#awaited.delete(group) && this.#awaited.size === 0) link?.idle();
  }

  /** Asks the relay for the first group that the recording has from one on.
   * @param {RecordedTrack} track @param {number} start @param {AbortSignal} signal */
  async firstFrom({ rendition }, start, signal) {
    const { signal: over, release } = either(signal, this.#over.signal);
    try {
      const groups = await this.#connected.session.subscribe(this.path, rendition.name, { start });
      if (over.aborted) groups.close();
      over.addEventListener("abort", () => groups.close());
      for await (const group of groups) {
        group.close();
        return group.sequence;
      }
      throw new Error(`no group of "${rendition.name}" from ${start} on`);
    } finally {
      release();
    }
  }

  get #connected() {
    if (!this.#connection) throw new Error(`the run "${this.#run}" is not announced`);
    return this.#connection;
  }

  /** Its name in the session of the connection. Throws without one. */
  get path() {
    return `${this.#connected.prefix}/${this.#run}.hang`;
  }

  /** @param {any} catalog */
  #describe(catalog) {
    const { rotation, flip } = catalog.video ?? {};
    this.catalog = read({ clock: catalog.clock, sync: catalog.sync, dataTracks: catalog.dataTracks });
    this.ended = catalog.replay?.ended === true;
    const listed = Object.entries(catalog.replay?.tracks ?? {}).slice(0, MOST).flatMap(([name, entry]) => formatsOf(name, entry));
    const tracks = listed.slice(0, MOST).flatMap(({ name, kind, rendition, ...place }) => {
      if (!rendition) return []; // only the MSF catalog has it
      const entry = { ...rendition, enabled: true }; // what was recorded before it was disabled can be played
      const { video, audio } = read({ [kind]: { renditions: { [name]: entry }, rotation, flip } }), [now] = [...video, ...audio];
      if (!now || typeof place.timeline !== "string" || !Number.isFinite(place.start)) return [];
      const track = this.tracks.find((t) => t.firstGroup === place.firstGroup && alike(t.rendition, now)) ?? { rendition: now }; // readers keep theirs
      return [Object.assign(track, place)];
    });
    const video = tracks.filter((t) => t.rendition.kind === "video").sort((a, b) => bestFirst(a.rendition, b.rendition));
    const audio = tracks.filter((t) => t.rendition.kind === "audio"), names = audioOrder(catalog);
    const place = (/** @type {RecordedTrack} */ { rendition: { name } }) => (names.includes(name) ? names.indexOf(name) : names.length);
    this.tracks = [...video, ...audio.sort((a, b) => place(a) - place(b))];
  }

  /** Hands on the frames of the newest group of a track of JSON, for as long as the connection lasts.
   * @param {string} name @param {(value: any, first: boolean) => void} take
   * @param {() => void} [absent] is called when a track that may not exist is refused, which is then asked for less and less often
   * @param {number} [longest] the longest pause between those requests */
  async #follow(name, take, absent, longest = LONG_PAUSE) {
    const { signal } = this.#over, session = this.#connection?.session;
    for (let pause = PAUSE; session && !signal.aborted;) {
      let newest = /** @type {import("../moq.js").Group | null} */ (null);
      try {
        const track = await session.subscribe(this.path, name, { priority: 100 }), stop = () => { newest?.close(); track.close(); };
        if (signal.aborted) stop();
        signal.addEventListener("abort", stop);
        try {
          for await (const group of track) {
            const late = newest !== null && group.sequence < newest.sequence;
            (late ? group : newest)?.close();
            if (!late) this.#read(newest = group, take).catch(() => { if (group === newest) stop(); }); // additions would be missing
          }
        } finally {
          signal.removeEventListener("abort", stop);
        }
      } catch {
        // not there yet, or no more
      }
      if (!newest && !signal.aborted) absent?.();
      pause = absent && !newest ? Math.min(2 * pause, longest) : PAUSE;
      await this.#clock.sleep(pause, signal);
    }
  }

  /** @param {import("../moq.js").Group} group @param {(value: any, first: boolean) => void} take */
  async #read(group, take) {
    let first = true;
    for await (const { payload } of group) {
      if (group.over) return; // a newer one has come
      take(JSON.parse(new TextDecoder().decode(payload)), first);
      first = false;
      this.#changed();
    }
  }
}

/** Divides the entry of a track in a replay's catalog by its formats, the newest first. @param {string} name @param {any} entry */
function formatsOf(name, { kind, timeline, rendition, startMs, endMs, earlier }) {
  const formats = [];
  let start = startMs, firstGroup = 0;
  for (const format of Array.isArray(earlier) ? earlier.slice(-MOST) : []) {
    if (!Number.isFinite(format?.endMs) || !Number.isSafeInteger(format.endGroup)) continue;
    formats.push({ name, kind, timeline, rendition: format.rendition, start, end: format.endMs - 1, firstGroup, lastGroup: format.endGroup - 1 });
    [start, firstGroup] = [format.endMs, format.endGroup];
  }
  const end = Number.isFinite(endMs) ? endMs : Infinity;
  if (formats.length === 0 || start <= end) formats.push({ name, kind, timeline, rendition, start, end, firstGroup, lastGroup: Infinity });
  return formats.reverse();
}

/** A signal that aborts with either of two, until it is released. Safari has AbortSignal.any only from 17.4 on.
 * @param {...AbortSignal} signals */
function either(...signals) {
  const both = new AbortController(), abort = () => both.abort();
  for (const signal of signals) signal.addEventListener("abort", abort);
  if (signals.some(({ aborted }) => aborted)) abort();
  return { signal: both.signal, release: () => signals.forEach((signal) => signal.removeEventListener("abort", abort)) };
}

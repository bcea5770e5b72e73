// Reads one data track or event timeline into a schedule, live or from a recording, over the player's sessions. Times
// are in milliseconds.

import { Bell } from "../broadcast.js";
import { API_EVENTS, EVENTS, LINGER, readRecords } from "../media/records.js";
import { MessageReader } from "../messages/reader.js";
import { BEAT } from "./playhead.js";
import { gap } from "./schedule.js";

/** Where the control API publishes the events of a broadcast. @param {string} path */
const apiPath = (path) => (path ? `${path}/.events.hang` : ".events.hang");

/** Data goes before audio and video, so that it is there when its frame is. */
const PRIORITY = 210;

/** The first and the longest pause before a track that was not there is asked for again. */
const PAUSE = 1000, LONGEST_PAUSE = 4000;

/** A recording is not read further ahead of the position than FAR, and again from NEAR on. Relays send it 30 s ahead
 * of real time, and go on while the viewer has paused. */
const FAR = 40_000, NEAR = 10_000;

/** @typedef {{ group: number, index: number }} Cursor */

/** @typedef {Cursor & { payload: Uint8Array, timestamp: number, timescale: number,
 *   gap: { groups: number, newPublisher: boolean } | null }} Frame */

/** @typedef {{ attach(session: any): void, close(): void } & AsyncIterable<Frame>} Reader */
/** @typedef {(path: string, track: string, options: { start?: number }) => Reader} OpenReader */

/** Where the tracks of what plays are.
 * @typedef {object} Place
 * @property {import("../moq.js").Session} session
 * @property {string} path of the broadcast, or of its replay
 * @property {import("../media/catalogs.js").Catalog} catalog
 * @property {{ position: number, index(track: string): import("../media/replay.js").DataIndex } | null} recording */

/** @type {OpenReader} */
const openReader = (path, track, options) => new MessageReader(path, track, { ...options, priority: PRIORITY });

export class Feed {
  /** The last frame that was taken; null = none. @type {Cursor | null} */
  cursor;
  /** The time of that frame. */
  newest = -Infinity;
  #track;
  #schedule;
  #open;
  #place = /** @type {Place | null} */ (null);
  #reader = /** @type {Reader | null} */ (null);
  #rest = 0; // until the next attempt; Infinity = the track is over
  #pause = PAUSE;
  #ahead = /** @type {{ group: number, time: number } | null} */ (null); // the frame that was too far ahead
  #missing = false; // the page has been told that the track is not recorded
  #announced = false; // the control API publishes events
  #watching = new AbortController(); // ends the watch for that
  #beat = new Bell();

  /** @param {import("../media/records.js").ListedTrack} track @param {import("./schedule.js").Schedule} schedule
   * @param {{ cursor?: Cursor | null, open?: OpenReader }} [options] cursor: goes on after it */
  constructor(track, schedule, { cursor = null, open = openReader } = {}) {
    this.#track = track;
    this.#schedule = schedule;
    this.cursor = cursor;
    this.#open = open;
  }

  /** Does what is due. Call it every BEAT. @param {Place} place */
  beat(place) {
    const before = this.#place;
    this.#place = place;
    this.#rest -= BEAT;
    if (place.catalog !== before?.catalog && this.#rest < Infinity) this.#rest = 0; // it may list the track now
    if (place.path !== before?.path) this.#stop();
    if (place.session !== before?.session) {
      this.#reader?.attach(place.session);
      if (this.#beside) this.#watch(place);
    }
    if (!this.#reader && this.#rest <= 0 && (this.#announced || !this.#beside)) this.#begin(place);
    this.#beat.ring();
  }

  close() {
    this.#watching.abort();
    this.#stop();
    this.#beat.ring();
  }

  /** Whether it reads the live events of the control API, which come and go beside the broadcast. */
  get #beside() {
    return this.#track.name === API_EVENTS && this.#track.eventType !== "" && !this.#place?.recording;
  }

  /** Follows the announcement of the control API, which lasts only while it has events. @param {Place} place */
  async #watch({ session, path }) {
    this.#watching.abort();
    const { signal } = this.#watching = new AbortController();
    this.#announced = false;
    try {
      for await (const { name, live } of session.announced(apiPath(path), { signal })) {
        if (name !== "" || signal.aborted) continue;
        this.#announced = live;
        this.#rest = 0;
      }
    } catch {
      // The session is over, or the relay does not allow the name.
    }
  }

  #stop() {
    this.#reader?.close();
    this.#reader = null;
  }

  /** @param {Place} place */
  #begin({ session, path, recording }) {
    const start = recording ? this.#startIn(recording) : this.cursor?.group;
    if (start === null) return;
    const reader = this.#beside ? this.#open(apiPath(path), EVENTS, {}) : this.#open(path, this.#track.name, { start });
    this.#reader = reader;
    reader.attach(session);
    this.#read(reader);
  }

  /** The group to read a recording from; null = not yet. @param {NonNullable<Place["recording"]>} recording */
  #startIn(recording) {
    if (this.#ahead) return this.#ahead.time < recording.position + NEAR ? this.#ahead.group : null;
    if (this.#listed?.recorded === false) return null; // it has no group yet
    if (this.cursor) return this.cursor.group;
    const { timeline, absent } = recording.index(this.#track.name);
    if (timeline.last) return timeline.groupAt(recording.position);
    if (absent) this.#notRecorded();
    return null;
  }

  get #listed() {
    return this.#place?.catalog.dataTracks?.find(({ name }) => name === this.#track.name);
  }

  #notRecorded() {
    if (this.#missing || this.#listed) return;
    this.#missing = true;
    this.#schedule.report(gap("unrecorded", this.#track.name));
  }

  /** @param {Reader} reader */
  async #read(reader) {
    let rest = this.#beside ? PAUSE : Infinity;
    try {
      for await (const frame of reader) {
        while (reader === this.#reader && !this.#track.eventType && this.#schedule.crowded) await this.#beat.next;
        if (reader !== this.#reader) return;
        this.#pause = PAUSE;
        if (this.#admit(frame)) continue;
        rest = this.#ahead ? 0 : PAUSE;
        break;
      }
    } catch (err) {
      if (reader === this.#reader) rest = this.#failed(/** @type {Error} */ (err));
    }
    if (reader !== this.#reader) return;
    this.#stop();
    this.#rest = rest;
  }

  /** Returns the time until the next attempt. @param {Error} err */
  #failed({ name }) {
    if (name === "BrokenTrackError" && !this.#beside) {
      this.#schedule.report(gap("lost", this.#track.name));
      return Infinity;
    }
    if (name === "NotFoundError" && this.#place?.recording) this.#notRecorded();
    const pause = this.#pause;
    this.#pause = Math.min(2 * pause, LONGEST_PAUSE);
    return pause;
  }

  /** Takes a frame. Returns false if the reader is to stop before it. @param {Frame} frame */
  #admit(frame) {
    const { group, index } = frame, time = (frame.timestamp / frame.timescale) * 1000;
    const { recording } = /** @type {Place} */ (this.#place);
    this.#ahead = recording && time > recording.position + FAR ? { group, time } : null;
    const replaced = frame.gap?.newPublisher && !recording && !this.#beside; // its times belong to the next video
    if (replaced) this.cursor = null;
    if (frame.gap && !frame.gap.newPublisher) this.#lost(time);
    if (this.#ahead || replaced) return false;
    if (!this.#beside && group === this.cursor?.group && index <= this.cursor.index) return true;
    if (this.#track.eventType) this.#addEvents(frame, time);
    else this.#addMessage(frame, time);
    this.cursor = { group, index };
    this.newest = time;
    return true;
  }

  /** Groups are missing before a frame. Those of a timeline matter only if later ones no longer repeat them.
   * @param {number} time of that frame */
  #lost(time) {
    const { name, eventType } = this.#track;
    if (!eventType || this.cursor && time - this.newest > LINGER) this.#schedule.add(gap("lost", name, time));
  }

  /** @param {Frame} frame @param {number} time */
  #addMessage({ group, index, payload }, time) {
    const bytes = payload.slice(); // a view would keep the whole buffer behind it
    const detail = { bytes, get text() { return new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes); } };
    const identity = `${group} ${index} ${Math.round(time)}`;
    this.#schedule.add({ type: "message", detail, time, group, identity, size: bytes.length });
  }

  /** @param {Frame} frame @param {number} sent */
  #addEvents({ payload }, sent) {
    const { name: track, eventType } = this.#track;
    const { wall, run: playing = "" } = /** @type {Place} */ (this.#place).catalog;
    const { records, skipped } = readRecords(payload, { eventType, sent, wall });
    for (const { identity, time, duration, type, id, run, value, size } of records) {
      if (this.#beside && run !== playing) continue;
      const detail = { track, type, id, value, duration: duration / 1000 }, unique = track === API_EVENTS;
      this.#schedule.add({ type: "event", detail, time, duration, size, identity: `${track} ${identity}`, unique });
    }
    if (skipped) this.#schedule.add(gap("malformed", track, sent));
  }
}

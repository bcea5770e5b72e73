// The event timeline and the data tracks of a publisher. A page can ask for them at any time; they are part of every
// broadcast from then on. To the page, times are in seconds.

import { API_EVENTS, EVENT_TYPE, EVENTS, isName } from "../media/records.js";
import { EventWriter, MessageWriter, TRACK_INFO } from "./datawriters.js";

/** Tracks of messages in a broadcast. */
const MAX_TRACKS = 16;

/** Names that the publisher or an archive gives to tracks of its own. */
const RESERVED = /^(catalog|catalog\.json|timeline\.json|scte35|(events|scte35)\.once|events\.public|(video|audio)\d*|.*\.(timeline|recorded))$/;

/** What carries the tracks. mediaTime is in milliseconds; null = there is no frame yet.
 * @typedef {object} Carrier
 * @property {number | null} mediaTime
 * @property {(listed: import("../media/records.js").ListedTrack, info: typeof TRACK_INFO) =>
 *   import("./datawriters.js").Track | undefined} addDataTrack
 * @property {(name: string, info: typeof TRACK_INFO) => import("./datawriters.js").Track | undefined} addUnlistedTrack */

/** @typedef {object} TimedEventInit
 * @property {string} type
 * @property {unknown} [value] any JSON
 * @property {string} [id] by default a random one
 * @property {number} [mediaTime] by default now
 * @property {number} [duration] */

/** send returns the id and the media time of the event.
 * @typedef {{ send(event: TimedEventInit): { id: string, mediaTime: number } }} EventSender */

/** send returns the media time of the message.
 * @typedef {{ send(data: string | ArrayBuffer | ArrayBufferView): number }} MessageSender */

export class DataTracks {
  #carrier = /** @type {Carrier | null} */ (null);
  #writers = /** @type {Map<string, EventWriter | MessageWriter | null>} */ (new Map()); // null = not on the air

  /** Begins or ends a broadcast. @param {Carrier | null} carrier */
  set carrier(carrier) {
    this.#carrier = carrier;
    for (const name of this.#writers.keys()) this.#open(name);
  }

  /** Ends and repeats groups. Call it a few times a second. */
  advance() {
    const now = this.#carrier?.mediaTime ?? null;
    if (now !== null) for (const writer of this.#writers.values()) writer?.advance(now);
  }

  /** @returns {EventSender} */
  events() {
    if (!this.#writers.has(EVENTS)) this.#open(EVENTS);
    return {
      send: ({ type, value = null, id = crypto.randomUUID(), mediaTime, duration = 0 }) => {
        const now = this.#now(), time = mediaTime === undefined ? now : mediaTime * 1000;
        const writer = /** @type {EventWriter} */ (this.#writers.get(EVENTS));
        writer.write(now, { id, type, value, time, duration: duration * 1000 });
        return { id, mediaTime: time / 1000 };
      },
    };
  }

  /** @param {string} name @returns {MessageSender} */
  messages(name) {
    if (!isName(name) || RESERVED.test(name) || name === EVENTS || name === API_EVENTS) {
      throw new TypeError("The name of a data track is 1 to 64 bytes of text, and not that of another kind of track");
    }
    if (!this.#writers.has(name)) {
      const full = this.#writers.size - Number(this.#writers.has(EVENTS)) >= MAX_TRACKS;
      if (full) throw new DOMException(`There are ${MAX_TRACKS} data tracks already`, "QuotaExceededError");
      this.#open(name);
    }
    return {
      send: (data) => {
        const now = this.#now();
        return /** @type {MessageWriter} */ (this.#writers.get(name)).write(now, data) / 1000;
      },
    };
  }

  /** @param {string} name */
  #open(name) {
    const once = name === EVENTS && this.#carrier?.addUnlistedTrack(`${EVENTS}.once`, TRACK_INFO);
    const track = this.#carrier?.addDataTrack({ name, eventType: name === EVENTS ? EVENT_TYPE : "" }, TRACK_INFO);
    if (!track) this.#writers.set(name, null);
    else this.#writers.set(name, once ? new EventWriter(track, once) : new MessageWriter(track));
  }

  #now() {
    const now = this.#carrier?.mediaTime ?? null;
    if (now === null) throw new DOMException("No video is being published", "InvalidStateError");
    return now;
  }
}

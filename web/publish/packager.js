// Puts encoded pictures and sound into the tracks of a broadcast, with the catalogs of both formats that players read (hang
// and MSF), as package media does in Go. Each key frame begins a group, and one of the same number in the sound, so that players
// can join at one place. Nothing here knows a clock.

import { fragment, head } from "./mp4.js";

/** Microseconds: how long sound waits for the first picture, and the length of its groups where there are no pictures. */
const PATIENCE = 3e6, ALONE = 1e6;

/** Samples of sound in a fragment: its head is as large as one of them. */
const TOGETHER = 2;

/** Packets of Opus, in milliseconds. */
const PACKET = 20;

/** Milliseconds by which the time in the catalog may be wrong. */
const DRIFT = 20;

/** Milliseconds within which each track begins a group: the first picture after 2 s is a key frame. */
const INTERVAL = 2100;

/** What catalogs count times from. */
const EPOCH = Date.UTC(2020, 0, 1);

/** @typedef {{ name: string, format: import("./mp4.js").Format, init: string, track: import("../broadcast.js").TrackWriter,
 *   group: import("../broadcast.js").GroupWriter | null, began: number, last: number, step: number,
 *   waiting: { time: number, data: Uint8Array }[] }} Outgoing */

/** An encoded picture or packet of sound; time in microseconds. @typedef {{ time: number, key: boolean, data: Uint8Array }} Chunk */

export class Packager {
  #broadcast;
  #wall;
  #firstWall = /** @type {number | null} */ (null); // in the first catalog; hang allows "sync" no change
  #lang;
  #hang;
  #msf;
  #tracks = /** @type {Record<string, Outgoing>} */ ({}); // by kind
  #retired = /** @type {Outgoing[]} */ ([]); // replaced by others that have not begun
  #data = /** @type {import("../media/records.js").ListedTrack[]} */ ([]);
  #names = { video: 0, audio: 0 };
  #group = 0; // the newest
  #pictures = false; // have begun
  #heard = /** @type {number | null} */ (null); // the first sound

  /** @param {import("../broadcast.js").Broadcast} broadcast @param {number} wall time of timestamp 0, in milliseconds since 1970
   * @param {string} [lang] of the sound, as in BCP 47 */
  constructor(broadcast, wall, lang) {
    this.#lang = lang || undefined;
    this.#broadcast = broadcast;
    this.#wall = wall;
    const info = { priority: 100, timescale: 1e6, maxBytes: 0 };
    this.#hang = broadcast.track("catalog.json", info);
    this.#msf = broadcast.track("catalog", info);
  }

  /** Says what follows: all tracks at the beginning, and one that changes. That gets another name, so that no player feeds a decoder
   * with what it was not made for. @param {import("./mp4.js").Format[]} formats */
  begin(...formats) {
    for (const format of formats) {
      const { kind, timescale } = format, init = head(format), base64 = btoa(String.fromCharCode(...init));
      const before = this.#tracks[kind];
      if (before?.init === base64) continue;
      if (before) this.#retired.push(before);
      const count = ++this.#names[kind], name = count > 1 ? kind + count : kind;
      // After an outage, a backlog of media would only delay what is live.
      const track = this.#broadcast.track(name, { timescale, priority: kind === "audio" ? 80 : 60, maxBytes: 0 });
      this.#tracks[kind] = { name, format, init: base64, track, group: null, began: 0, last: 0, step: 0, waiting: [] };
    }
    this.#publish();
  }

  /** Says it again if timestamp 0 was at another time than thought: the source's clock has left ours.
   * @param {number} wall in milliseconds since 1970 */
  correct(wall) {
    if (Math.abs(wall - this.#wall) < DRIFT) return;
    this.#wall = wall;
    this.#publish();
  }

  /** Adds a data track or an event timeline, and lists it in the catalogs.
   * @param {import("../media/records.js").ListedTrack} listed @param {{ timescale: number, priority: number }} info */
  addDataTrack(listed, info) {
    const track = this.#broadcast.track(listed.name, info);
    this.#data.push(listed);
    this.#publish();
    return track;
  }

  /** Adds a track that no catalog lists.
   * @param {string} name @param {typeof import("./datawriters.js").TRACK_INFO} info */
  addUnlistedTrack(name, info) {
    return this.#broadcast.track(name, info);
  }

  #publish() {
    const all = Object.values(this.#tracks);
    if (all.length === 0) return; // a viewer could take an empty catalog for the newest
    this.#firstWall ??= this.#wall;
    const media = msf(all, this.#lang), depends = all.map(({ name }) => name), sync = { clock: clockOf(this.#firstWall), interval: INTERVAL };
    this.#write(this.#hang, { ...hang(all, this.#lang), sync, clock: clockOf(this.#wall), dataTracks: hangData(this.#data) });
    this.#write(this.#msf, { ...media, tracks: [...media.tracks, ...this.#data.map((listed) => msfData(listed, depends))] });
  }

  #write(track, catalog) {
    const group = track.group();
    group.write(0, new TextEncoder().encode(JSON.stringify(catalog)));
    group.close();
  }

  /** @param {Chunk} chunk in the order in which it is shown, too: encoders of live pictures look at none that follow */
  picture({ time, key, data }) {
    const { video } = this.#tracks;
    if (!video || (!key && !video.group)) return; // nobody could decode it
    const at = this.#place(video, time);
    if (key) {
      this.#group++;
      this.#pictures = true;
      this.#start(video, time);
    }
    this.#put(video, at, [{ duration: video.step, key, data }]);
  }

  /** @param {Chunk} chunk */
  sound({ time, data }) {
    const { audio, video } = this.#tracks;
    if (!audio) return;
    this.#heard ??= time;
    if (video && !this.#pictures && time - this.#heard < PATIENCE) return; // the picture is about to begin
    const alone = !video || !this.#pictures;
    if (alone && (!audio.group || time - audio.began >= ALONE)) this.#group++;
    if (!audio.group || this.#group > audio.group.sequence) {
      this.#flush();
      this.#start(audio, time);
    }
    const at = this.#place(audio, time);
    if (audio.step > (2 * audio.format.timescale * PACKET) / 1000) this.#flush(); // within a fragment a hole would look like a long packet
    audio.waiting.push({ time: at, data });
    if (audio.waiting.length === TOGETHER) this.#flush();
  }

  /** Writes the sound that waits. */
  #flush() {
    const { audio } = this.#tracks, waiting = audio.waiting.splice(0);
    if (waiting.length === 0) return;
    const duration = (audio.format.timescale * PACKET) / 1000;
    const next = (/** @type {number} */ i) => waiting[i + 1]?.time ?? waiting[i].time + duration;
    this.#put(audio, waiting[0].time, waiting.map(({ time, data }, i) => ({ duration: next(i) - time, key: true, data })));
  }

  /** The time in units of the track, which never goes back. @param {Outgoing} out @param {number} time */
  #place(out, time) {
    const at = Math.max(Math.round((time * out.format.timescale) / 1e6), out.last + 1);
    out.step = out.last > 0 ? at - out.last : Math.round(out.format.timescale / (out.format.framerate || 30));
    out.last = at;
    return at;
  }

  /** @param {Outgoing} out @param {number} time */
  #start(out, time) {
    out.group = out.track.group(this.#group);
    out.began = time;
    const same = (/** @type {Outgoing} */ old) => old.format.kind === out.format.kind;
    for (const old of this.#retired.filter(same)) old.track.close(); // players go on to this one
    this.#retired = this.#retired.filter((old) => !same(old));
  }

  /** @param {Outgoing} out @param {number} time @param {import("./mp4.js").Sample[]} samples */
  #put(out, time, samples) {
    out.group.write(time, fragment(out.group.sequence, time, samples));
  }

  /** Says that it was all. The broadcast is closed by its owner. */
  close() {
    if (this.#tracks.audio?.group) this.#flush();
    this.#write(this.#msf, { version: 1, isComplete: true, tracks: [] });
  }
}

/** @param {number} wall in milliseconds since 1970 */
function clockOf(wall) {
  return { wall: Math.round((wall - EPOCH) * 1000), timescale: 1e6 };
}

/** @param {Outgoing[]} tracks @param {string} [lang] */
function hang(tracks, lang) {
  const of = (/** @type {string} */ kind) => {
    const renditions = tracks.filter(({ format }) => format.kind === kind).map(({ name, format, init }) => [name, {
      codec: format.codec, container: { kind: "cmaf", init },
      ...(kind === "audio" ? { sampleRate: format.sampleRate, numberOfChannels: format.channels, jitter: TOGETHER * PACKET, lang }
        : { description: hexOf(format.description), codedWidth: format.width, codedHeight: format.height, framerate: format.framerate, bitrate: format.bitrate }),
    }]);
    return renditions.length > 0 ? { renditions: Object.fromEntries(renditions) } : undefined;
  };
  return { video: of("video"), audio: of("audio") };
}

/** With init segments in the tracks for draft 00, and in a list for later ones. @param {Outgoing[]} tracks @param {string} [lang] */
function msf(tracks, lang) {
  return {
    version: 1,
    initDataList: tracks.map(({ name, init }) => ({ id: name, type: "inline", data: init })),
    tracks: tracks.map(({ name, format, init }) => ({
      name, packaging: "cmaf", isLive: true, role: format.kind, renderGroup: 1, codec: format.codec, timescale: format.timescale, initData: init, initRef: name,
      ...(format.kind === "audio" ? { samplerate: format.sampleRate, channelConfig: String(format.channels), lang }
        : { altGroup: 1, width: format.width, height: format.height, framerate: format.framerate }),
    })),
  };
}

/** @param {import("../media/records.js").ListedTrack[]} tracks */
function hangData(tracks) {
  if (tracks.length === 0) return undefined;
  return Object.fromEntries(tracks.map(({ name, eventType }) => [name, eventType ? { eventType } : {}]));
}

/** An event timeline is listed as in section 8.2 of MSF, which has no packaging for plain data.
 * @param {import("../media/records.js").ListedTrack} track @param {string[]} depends the tracks whose time it shares */
function msfData({ name, eventType }, depends) {
  const entry = { name, packaging: "data", isLive: true, depends };
  return eventType ? { ...entry, packaging: "eventtimeline", eventType, mimeType: "application/json" } : entry;
}

/** @param {Uint8Array} bytes */
function hexOf(bytes) {
  return Array.from(bytes, (b) => b.toString(16).padStart(2, "0")).join("");
}

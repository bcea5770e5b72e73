// Catalogs in the format of hang: which pictures and sounds a broadcast has.

import { bestFirst } from "../abr/ladder.js";
import { declaredChannels } from "../captions/channels.js";
import { displayOf } from "./metadata.js";
import { listedTracks } from "./records.js";

/** One quality of the pictures or the sound.
 * @typedef {object} Rendition
 * @property {string} name of its track; of one in another broadcast, its ID in the catalog
 * @property {string} [remoteName] of its track in that broadcast
 * @property {"video" | "audio"} kind
 * @property {string} codec
 * @property {Uint8Array} [description] for the decoder
 * @property {"cmaf" | "legacy" | "loc" | "raw" | "cts"} container
 * @property {Uint8Array} [init] head of the MP4, with cmaf
 * @property {number} timescale units of its times in a second
 * @property {number} height of a picture; 0 = unknown
 * @property {number} width
 * @property {number} sampleRate
 * @property {number} channels
 * @property {number} hold milliseconds that a player has to buffer at least
 * @property {string} label
 * @property {number} [bitrate] in bit/s; 0 = unknown
 * @property {string} [broadcast] the relative path of another broadcast that has the track
 * @property {{ from: string, run: string, fallback?: boolean }} [transcoded] in a transcoder's catalog: the track and the run that it is
 *   made of; fallback: it is only for a browser that cannot decode that track
 * @property {string} [track] once that is merged into its source's: the name of the transcoder's track
 * @property {string} [language] of audio, as in BCP 47
 * @property {import("./metadata.js").Display} [display] aspect ratio and colour space of video
 * @property {[string, string][]} [captions] the CEA-608 channels in the video, with their languages
 * @property {number} [rotation] by how many degrees pictures are turned clockwise: 0, 90, 180 or 270
 * @property {boolean} [flip] after that, left and right are swapped */

/** Renditions of a kind that are read, as many as other players take, and the longest hold, in milliseconds. */
const MOST = 64, LONGEST = 10_000;

/** The newest draft of hang that is read. A catalog or an entry says in "version" which draft it needs. */
const VERSION = 5;

const CONTAINERS = ["cmaf", "legacy", "loc", "raw", "cts"];

/** By how many seconds the ends of tracks differ that finish together. */
const END_TOGETHER = 1;

/** What can be played of a catalog, the best pictures first.
 * @param {any} catalog @returns {{ video: Rendition[], audio: Rendition[], wall: number | null, run?: string,
 *   dataTracks?: import("./records.js").ListedTrack[] }} wall: the time of
 *   timestamp 0, in milliseconds since 1970; run: the id under which an archive records it */
export function read(catalog) {
  if (catalog.version > VERSION) {
    console.warn(`the catalog needs draft ${catalog.version} of hang`);
    return { video: [], audio: [], wall: null };
  }
  const video = list("video", catalog.video), audio = list("audio", catalog.audio);
  video.sort(bestFirst);
  const turns = Math.round(catalog.video?.rotation / 90) || 0;
  for (const r of video) Object.assign(r, { rotation: (turns & 3) * 90, flip: catalog.video.flip === true });
  // Our publishers write both clocks, and correct only the first.
  const { wall, timescale = 1e6 } = catalog.clock ?? catalog.sync?.clock ?? {}, zero = Date.UTC(2020, 0, 1) + (wall / timescale) * 1000;
  return {
    video, audio, wall: Number.isFinite(zero) ? zero : null, ...(typeof catalog.run === "string" && { run: catalog.run }),
    ...(catalog.dataTracks && { dataTracks: listedTracks(catalog.dataTracks) }),
  };
}

/** Milliseconds for which a catalog that was overtaken can still arrive. A lower number after that is another publisher's. */
const OVERTAKEN = 2000;

/** Returns a function that tells whether a group of a catalog track is the newest: relays send the newest first.
 * @returns {(now: number, sequence: number) => boolean} */
export function newestOnly() {
  let newest = -1, came = 0;
  return (now, sequence) => {
    if (sequence < newest && now - came < OVERTAKEN) return false;
    [newest, came] = [sequence, now];
    return true;
  };
}

/** Whether a decoder that is set up for one plays the other. @param {Rendition} a @param {Rendition} b */
export function alike(a, b) {
  return a.name === b.name && a.codec === b.codec && a.container === b.container && same(a.description, b.description) && same(a.init, b.init) &&
    a.broadcast === b.broadcast && a.track === b.track && a.remoteName === b.remoteName &&
    a.rotation === b.rotation && a.flip === b.flip && JSON.stringify(a.display) === JSON.stringify(b.display);
}

/** @param {Uint8Array} [a] @param {Uint8Array} [b] */
function same(a = new Uint8Array(), b = new Uint8Array()) {
  return a.length === b.length && a.every((byte, i) => byte === b[i]);
}

/** @param {"video" | "audio"} kind @param {any} section @returns {Rendition[]} */
function list(kind, section) {
  const entries = selectable(Object.entries(section?.renditions ?? {}));
  if (kind === "audio") entries.sort(preferredFirst);
  return entries.slice(0, MOST).flatMap(([name, r]) => {
    try {
      return [rendition(kind, name, r)];
    } catch (err) {
      console.warn(`track "${name}" is left out:`, err.message);
      return [];
    }
  });
}

/** hang goes on listing tracks that are disabled, and those that have finished before the others. @param {[string, any][]} entries */
function selectable(entries) {
  const endOf = (/** @type {any} */ r) => (Number.isFinite(r?.end) ? r.end / (number(r.timescale) || 1000) : Infinity);
  const latest = entries.reduce((end, [, r]) => (r?.version > VERSION ? end : Math.max(end, endOf(r))), -Infinity);
  return entries.filter(([, r]) => r?.enabled !== false && endOf(r) >= latest - END_TOGETHER);
}

/** Sorts entries of audio: the first is the default. @param {[string, any]} a @param {[string, any]} b */
function preferredFirst([, a], [, b]) {
  const rank = (/** @type {any} */ r) => (r?.autoselect === false ? -(2 ** 32) : Number(r?.preference) || 0);
  return rank(b) - rank(a);
}

/** The names of all audio tracks that a catalog lists, the default first. @param {any} catalog @returns {string[]} */
export function audioOrder(catalog) {
  return Object.entries(catalog.audio?.renditions ?? {}).sort(preferredFirst).map(([id, r]) => r?.track ?? id);
}

/** @param {"video" | "audio"} kind @param {string} id @param {any} r @returns {Rendition} */
function rendition(kind, id, r) {
  if (r.version > VERSION) throw new Error(`it needs draft ${r.version} of hang`);
  const track = typeof r.track === "string" && r.track !== "" ? r.track : id;
  const { kind: container = "legacy", init } = r.container ?? {};
  if (typeof r.codec !== "string") throw new Error("no codec");
  if (!CONTAINERS.includes(container)) throw new Error(`unknown container ${container}`);
  const head = container === "cmaf" ? Uint8Array.from(atob(init), (c) => c.charCodeAt(0)) : undefined;
  const timescale = head ? timescaleOf(head) : 1e6;
  if (timescale === 0) throw new Error("no time scale");
  return {
    ...(r.broadcast && track !== id ? { name: id, remoteName: track } : { name: track }),
    kind, codec: withKnownLevel(r.codec), description: r.description ? bytesOf(r.description) : undefined, container, init: head, timescale,
    width: number(r.codedWidth), height: number(r.codedHeight), sampleRate: number(r.sampleRate), channels: number(r.numberOfChannels),
    hold: Math.min(number(r.jitter) + number(r.delay), LONGEST), label: String(r.label ?? ""),
    language: String(r.lang ?? r.language ?? ""), display: displayOf(r), captions: declaredChannels(r.accessibility),
    bitrate: number(r.bitrate), broadcast: String(r.broadcast ?? ""),
    transcoded: r.transcoded ? { from: String(r.transcoded.from), run: String(r.transcoded.run ?? ""), fallback: r.transcoded.fallback === true } : undefined,
  };
}

/** Chromium refuses H.264's level 1b, which x264 chooses for tiny video. Level 1.1 includes it (H.264, table A-1). @param {string} codec */
function withKnownLevel(codec) {
  return codec.replace(/^(avc[13]\.\w{4})09$/, (_, profile) => `${profile}0b`);
}

/** @param {any} value 0 = unknown */
function number(value) {
  return Number.isFinite(value) && value > 0 ? value : 0;
}

/** @param {string} hex */
function bytesOf(hex) {
  return Uint8Array.from(hex.match(/../g) ?? [], (pair) => parseInt(pair, 16));
}

/** The boxes of an MP4, each as its name and what is in it. @param {Uint8Array} bytes @returns {Generator<[string, Uint8Array]>} */
export function* boxes(bytes) {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  for (let at = 0; at + 8 <= bytes.length;) {
    const size = view.getUint32(at);
    if (size < 8 || at + size > bytes.length) return;
    yield [String.fromCharCode(...bytes.subarray(at + 4, at + 8)), bytes.subarray(at + 8, at + size)];
    at += size;
  }
}

/** What is in the box at the end of a path; throws where there is none. @param {Uint8Array} bytes @param {string[]} path */
export function inside(bytes, ...path) {
  for (const name of path) {
    const found = [...boxes(bytes)].find(([n]) => n === name);
    if (!found) throw new Error(`MP4 without ${name}`);
    bytes = found[1];
  }
  return bytes;
}

/** @param {Uint8Array} init */
function timescaleOf(init) {
  const mdhd = inside(init, "moov", "trak", "mdia", "mdhd"), view = new DataView(mdhd.buffer, mdhd.byteOffset);
  return view.getUint32(mdhd[0] === 1 ? 20 : 12); // its version decides how long the times before are
}

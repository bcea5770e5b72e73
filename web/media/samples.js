// Takes the frames of a track apart into what a decoder wants.

import { inside } from "./catalog.js";

/** @typedef {{ pts: number, key: boolean, data: Uint8Array }} Sample pts in microseconds */

/** The samples of a frame that has passed selfContained. @param {import("./catalog.js").Rendition} rendition @param {Uint8Array} payload
 * @param {boolean} first of its group, where decoding can begin @returns {Sample[]} */
export function samplesOf(rendition, payload, first) {
  const samples = rendition.container === "cmaf" ? fragment(payload, rendition.timescale, first || rendition.kind === "audio") : legacy(payload, first);
  return samples.filter(({ pts }) => Number.isSafeInteger(pts)); // decoders throw at others
}

/** Whether the frames of a rendition have no time of their own, but go by that of MoQ. @param {import("./catalog.js").Rendition} rendition */
export function needsTimestamp({ container }) {
  return container === "raw" || container === "cts";
}

/** Returns the payload of a frame in a form that has its time: as it is, or converted to the container "legacy". A frame without a
 * valid time becomes empty. @param {import("./catalog.js").Rendition} rendition @param {{ payload: Uint8Array, timestamp: number }} frame
 * @param {number} timescale of the track */
export function selfContained(rendition, { payload, timestamp }, timescale) {
  const { container } = rendition;
  if (container !== "loc" && !needsTimestamp(rendition)) return payload;
  const from = varints(payload);
  const micros = Math.round(container === "loc" ? locTime(varints(from.block())) : ((timestamp + (container === "cts" ? from.next() : 0)) * 1e6) / timescale);
  if (!Number.isSafeInteger(micros) || micros < 0) return new Uint8Array();
  const data = from.rest(), converted = new Uint8Array(8 + data.length);
  new DataView(converted.buffer).setBigUint64(0, (3n << 62n) | BigInt(micros));
  converted.set(data, 8);
  return converted;
}

// The properties of LOC. Up to draft 03 the timestamp had another number.
const LOC_OLD_TIMESTAMP = 0x06, LOC_TIMESCALE = 0x08, LOC_TIMESTAMP = 0x10;

/** The time in LOC's properties, in microseconds. Each type is the difference to the one before, and odd ones have bytes in place of
 * a number. @param {ReturnType<typeof varints>} from */
function locTime(from) {
  let timestamp = NaN, timescale = 1e6;
  for (let id = 0; from.rest().length > 0;) {
    id += from.next();
    if (id % 2 === 1) from.block();
    else if (id === LOC_TIMESTAMP || id === LOC_OLD_TIMESTAMP) timestamp = from.next();
    else if (id === LOC_TIMESCALE) timescale = from.next();
    else from.next();
  }
  return timestamp * (1e6 / timescale);
}

/** Reads QUIC's numbers; past the end they are NaN. A block is a length and as many bytes. @param {Uint8Array} bytes */
function varints(bytes) {
  let at = 0;
  const next = () => {
    const end = at + (1 << (bytes[at] >> 6));
    let value = bytes[at++] & 0x3f;
    while (at < end) value = value * 256 + bytes[at++];
    return end <= bytes.length ? value : NaN;
  };
  const block = () => {
    const length = next(), start = at;
    at = start + length <= bytes.length ? start + length : bytes.length;
    return bytes.subarray(start, at);
  };
  return { next, block, rest: () => bytes.subarray(at) };
}

/** A varint with the time, then the sample. One without content is a mark. @param {Uint8Array} payload @param {boolean} key */
function legacy(payload, key) {
  const from = varints(payload), pts = from.next(), data = from.rest();
  return data.length > 0 ? [{ pts, key, data }] : [];
}

// Which fields a fragment's tables have (ISO 14496-12, 8.8.7 and 8.8.8).
const BASE = 0x1, DESCRIPTION = 0x2, DURATION = 0x8, SIZE = 0x10; // tfhd
const OFFSET = 0x1, FIRST = 0x4, DURATIONS = 0x100, SIZES = 0x200, FLAGS = 0x400, SHIFTS = 0x800; // trun

/** @param {Uint8Array} payload moof and mdat @param {number} timescale @param {boolean} key */
function fragment(payload, timescale, key) {
  const traf = inside(payload, "moof", "traf"), data = inside(payload, "mdat");
  const tfhd = reader(inside(traf, "tfhd")), tfdt = reader(inside(traf, "tfdt")), trun = reader(inside(traf, "trun"));
  tfhd.skip(4 + (tfhd.flags & BASE ? 8 : 0) + (tfhd.flags & DESCRIPTION ? 4 : 0));
  const duration = tfhd.flags & DURATION ? tfhd.u32() : 0, size = tfhd.flags & SIZE ? tfhd.u32() : 0;
  let dts = tfdt.version === 1 ? tfdt.u32() * 2 ** 32 + tfdt.u32() : tfdt.u32();
  const count = trun.u32(), samples = /** @type {Sample[]} */ ([]);
  trun.skip((trun.flags & OFFSET ? 4 : 0) + (trun.flags & FIRST ? 4 : 0));
  for (let i = 0, at = 0; i < count && at < data.length; i++) {
    const lasts = trun.flags & DURATIONS ? trun.u32() : duration, length = trun.flags & SIZES ? trun.u32() : size;
    if (length === 0) break; // a count of any size needs no more than this
    if (trun.flags & FLAGS) trun.skip(4);
    const shift = trun.flags & SHIFTS ? trun.i32() : 0;
    samples.push({ pts: Math.round(((dts + shift) / timescale) * 1e6), key: key && (i === 0 || samples[0].key), data: data.subarray(at, at + length) });
    at += length;
    dts += lasts;
  }
  return samples;
}

/** Reads the fields of a box with a version and flags. @param {Uint8Array} box */
function reader(box) {
  const view = new DataView(box.buffer, box.byteOffset, box.length);
  let at = 4;
  return {
    version: box[0],
    flags: view.getUint32(0) & 0xffffff,
    skip(n) { at += n; },
    u32() { return view.getUint32((at += 4) - 4); },
    i32() { return view.getInt32((at += 4) - 4); },
  };
}

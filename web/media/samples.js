// Takes the frames of a track apart into what a decoder wants.

import { inside } from "./catalog.js";

/** @typedef {{ pts: number, key: boolean, data: Uint8Array }} Sample pts in microseconds */

/** The samples of a frame. @param {import("./catalog.js").Rendition} rendition @param {Uint8Array} payload
 * @param {boolean} first of its group, where decoding can begin @returns {Sample[]} */
export function samplesOf(rendition, payload, first) {
  const samples = rendition.container === "legacy" ? legacy(payload, first) : fragment(payload, rendition.timescale, first || rendition.kind === "audio");
  return samples.filter(({ pts }) => Number.isSafeInteger(pts)); // decoders throw at others
}

/** A varint with the time, then the sample. One without content is a mark. @param {Uint8Array} payload @param {boolean} key */
function legacy(payload, key) {
  const length = 1 << (payload[0] >> 6);
  let pts = payload[0] & 0x3f;
  for (let i = 1; i < length; i++) pts = pts * 256 + payload[i];
  return payload.length > length ? [{ pts, key, data: payload.subarray(length) }] : [];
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

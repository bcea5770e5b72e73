// Writes MP4 in fragments (ISO 14496-12): a head that describes one track, and a fragment for each frame.

/** @typedef {Uint8Array | number[]} Bytes */

/** A track, as its head and both catalogs describe it.
 * @typedef {object} Format
 * @property {"video" | "audio"} kind
 * @property {string} codec as browsers name it
 * @property {number} timescale units of time in a second
 * @property {Uint8Array} [description] avcC, for pictures
 * @property {number} [width] of pictures, likewise
 * @property {number} [height]
 * @property {number} [framerate]
 * @property {number} [bitrate] that the encoder aims at
 * @property {number} [sampleRate] of sound, likewise
 * @property {number} [channels] */

/** A picture, or a packet of sound. @typedef {{ duration: number, key: boolean, data: Uint8Array }} Sample */

const u16 = (/** @type {number} */ n) => [n >> 8 & 255, n & 255];
const u32 = (/** @type {number} */ n) => [...u16(n >>> 16), ...u16(n)];
const zeros = (/** @type {number} */ n) => new Uint8Array(n);
const text = (/** @type {string} */ s) => new TextEncoder().encode(s);

/** @param {Bytes[]} parts */
function join(parts) {
  const out = new Uint8Array(parts.reduce((size, part) => size + part.length, 0));
  let at = 0;
  for (const part of parts) {
    out.set(part, at);
    at += part.length;
  }
  return out;
}

/** @param {string} name @param {Bytes[]} parts */
function box(name, ...parts) {
  const size = parts.reduce((sum, part) => sum + part.length, 8);
  return join([u32(size), text(name), ...parts]);
}

/** A box with a version and flags. @param {string} name @param {number} flags @param {Bytes[]} parts */
function full(name, flags, ...parts) {
  return box(name, u32(flags), ...parts);
}

const MATRIX = [0x10000, 0, 0, 0, 0x10000, 0, 0, 0, 0x40000000].flatMap(u32); // as it is

/** ftyp and moov. @param {Format} format */
export function head(format) {
  const { kind, timescale, width = 0, height = 0 } = format, video = kind === "video";
  const media = box("mdia",
    full("mdhd", 0, zeros(8), u32(timescale), zeros(4), u16(0x55c4), zeros(2)), // 0x55c4: "und", no language
    full("hdlr", 0, zeros(4), text(video ? "vide" : "soun"), zeros(12), text(`${kind}\0`)),
    box("minf",
      video ? full("vmhd", 1, zeros(8)) : full("smhd", 0, zeros(4)),
      box("dinf", full("dref", 0, u32(1), full("url ", 1))),
      box("stbl", full("stsd", 0, u32(1), video ? picture(format) : sound(format)),
        full("stts", 0, zeros(4)), full("stsc", 0, zeros(4)), full("stsz", 0, zeros(8)), full("stco", 0, zeros(4)))));
  return join([
    box("ftyp", text("iso6"), u32(0), text("iso6mp41")),
    box("moov",
      full("mvhd", 0, zeros(8), u32(1000), zeros(4), u32(0x10000), u16(0x100), zeros(10), MATRIX, zeros(24), u32(2)),
      box("trak", full("tkhd", 3, zeros(8), u32(1), zeros(20), u16(video ? 0 : 0x100), zeros(2), MATRIX, u32(width * 0x10000), u32(height * 0x10000)), media),
      box("mvex", full("trex", 0, u32(1), u32(1), zeros(12)))),
  ]);
}

/** @param {Format} format */
function picture({ width, height, description }) {
  return box("avc1", zeros(6), u16(1), zeros(16), u16(width), u16(height), u32(0x480000), u32(0x480000), zeros(4), u16(1), zeros(32),
    u16(24), u16(0xffff), box("avcC", description));
}

/** @param {Format} format */
function sound({ sampleRate, channels }) {
  const skip = 312; // samples at the start, which players leave out of files; live streams are past them
  return box("Opus", zeros(6), u16(1), zeros(8), u16(channels), u16(16), zeros(4), u32(sampleRate * 0x10000),
    box("dOps", [0, channels], u16(skip), u32(sampleRate), zeros(3)));
}

/** moof and mdat. @param {number} sequence @param {number} time of the first sample, in units of the track's timescale @param {Sample[]} samples */
export function fragment(sequence, time, samples) {
  const table = samples.flatMap(({ duration, key, data }) => [...u32(duration), ...u32(data.length), ...u32(key ? 0x2000000 : 0x1010000)]);
  const moof = (/** @type {number} */ offset) => box("moof", full("mfhd", 0, u32(sequence)),
    box("traf", full("tfhd", 0x20000, u32(1)), full("tfdt", 0x1000000, u32(Math.floor(time / 2 ** 32)), u32(time)),
      full("trun", 0x701, u32(samples.length), u32(offset), table))); // with an offset, durations, sizes and flags
  return join([moof(moof(0).length + 8), box("mdat", ...samples.map(({ data }) => data))]);
}

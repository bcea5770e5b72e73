// Finds the CEA-608 byte pairs that encoders embed in H.264 and H.265 (ATSC A/72 part 1, and A/53 part 4, section 6.2.3).

/** Two bytes without their parity bits. Field 0 carries CC1 and CC2, field 1 CC3 and CC4.
 * @typedef {[field: number, first: number, second: number]} Pair */

/** The SEI message "user data registered by ITU-T T.35", and how it begins for captions: USA, ATSC, "GA94", cc_data. */
const REGISTERED = 4, HEADER = [0xb5, 0, 0x31, 0x47, 0x41, 0x39, 0x34, 3];

/** The most pairs that are read of a frame, and the most bytes of an SEI unit. A second has 60 pairs. */
const MAX_PAIRS = 128, MAX_UNIT = 8192;

/** The pairs of a frame, without padding.
 * @param {{ codec: string, description?: Uint8Array }} rendition @param {Uint8Array} frame @returns {Pair[]} */
export function pairsOf({ codec, description }, frame) {
  const hevc = /^(hvc1|hev1)/.test(codec), pairs = /** @type {Pair[]} */ ([]);
  if (!hevc && !/^avc[13]/.test(codec)) return pairs;
  // avcC and hvcC say how many bytes a length has (ISO 14496-15, 5.3.3 and 8.3.3). Without them, start codes separate the units.
  for (const unit of description ? prefixedUnits(frame, (description[hevc ? 21 : 4] & 3) + 1) : separatedUnits(frame)) {
    const isSEI = hevc ? [39, 40].includes(unit[0] >> 1) : (unit[0] & 0x1f) === 6;
    if (isSEI) for (const message of captionMessages(unit.subarray(hevc ? 2 : 1, MAX_UNIT))) pairs.push(...pairsIn(message));
    if (pairs.length >= MAX_PAIRS) break;
  }
  return pairs.slice(0, MAX_PAIRS);
}

/** @param {Uint8Array} frame @param {number} size of a length, in bytes */
function* prefixedUnits(frame, size) {
  for (let at = size; at < frame.length; at += size) {
    const length = frame.subarray(at - size, at).reduce((n, byte) => n * 256 + byte, 0);
    yield frame.subarray(at, at += length);
  }
}

/** @param {Uint8Array} frame */
function* separatedUnits(frame) {
  let start = 0;
  for (let at = frame.indexOf(1); at >= 0; at = frame.indexOf(1, at + 1)) {
    if (frame[at - 1] !== 0 || frame[at - 2] !== 0) continue;
    if (start > 0) yield frame.subarray(start, at - 2);
    start = at + 1;
  }
  if (start > 0) yield frame.subarray(start);
}

/** The cc_data among the messages of an SEI unit (H.264, sections 7.3.1 and 7.3.2.3). @param {Uint8Array} escaped */
function* captionMessages(escaped) {
  const bytes = escaped.filter((byte, i) => byte !== 3 || escaped[i - 1] !== 0 || escaped[i - 2] !== 0);
  let at = 0;
  const number = () => {
    let sum = 0;
    while (bytes[at] === 0xff) sum += bytes[at++];
    return sum + (bytes[at++] ?? 0);
  };
  while (at < bytes.length) {
    const type = number(), size = number(), message = bytes.subarray(at, at += size);
    if (type === REGISTERED && HEADER.every((byte, i) => message[i] === byte)) yield message.subarray(HEADER.length);
  }
}

/** @param {Uint8Array} data cc_data @returns {Generator<Pair>} */
function* pairsIn(data) {
  const PROCESS = 0x40, VALID = 4, CEA708 = 2;
  const end = data[0] & PROCESS ? Math.min(data.length, 2 + 3 * (data[0] & 0x1f)) : 0;
  for (let at = 2; at + 3 <= end; at += 3) {
    const first = data[at + 1] & 0x7f, second = data[at + 2] & 0x7f;
    if ((data[at] & (VALID | CEA708)) === VALID && (first || second)) yield [data[at] & 1, first, second];
  }
}

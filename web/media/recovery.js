// Lets a decoder begin H.264 at a picture that the publisher calls a key frame and the browser does not. Chromium takes only an
// IDR picture, or one with a recovery point of zero frames. That leaves out intra refresh, and I pictures without any mark.

/** A NAL unit with one SEI message: a recovery point of zero frames (H.264, section D.1.8). */
const RECOVERY_POINT = [6, 6, 1, 0xc4, 0x80];

/** A picture with a recovery point before it; null: it is not H.264. The encoder's own recovery point comes later, and so still
 * tells the decoder when the picture is complete.
 * @param {Uint8Array} picture @param {{ codec: string, description?: Uint8Array }} rendition */
export function withRecoveryPoint(picture, { codec, description }) {
  if (!/^avc[13]\./.test(codec)) return null;
  // An avcC says how many bytes a length has (ISO 14496-15, 5.3.3). Without one, start codes separate the units.
  const prefix = description ? [0, 0, 0, RECOVERY_POINT.length].slice(3 - (description[4] & 3)) : [0, 0, 0, 1];
  const marked = new Uint8Array(prefix.length + RECOVERY_POINT.length + picture.length);
  marked.set([...prefix, ...RECOVERY_POINT]);
  marked.set(picture, prefix.length + RECOVERY_POINT.length);
  return marked;
}

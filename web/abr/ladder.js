// The video renditions of a broadcast as steps, the best first.

/** Sizes and bitrate are 0 where the catalog does not tell. broadcast and track are those of a Rendition.
 * @typedef {{ name: string, width: number, height: number, bitrate?: number, broadcast?: string, track?: string }} Step */

/** Ladders commonly spend bits in proportion to this power of the pixels. TYPICAL is what nothing else is known of. */
const EXPONENT = 0.75, TYPICAL = { name: "", width: 1280, height: 720, bitrate: 2_500_000 };

/** By how much video may be enlarged before a higher step is worth its bits. */
const UPSCALE = 1.1;

/** By how much two bitrates of one step differ: catalogs tell the peak so far. */
const SAME = 1.2;

/** Whether a step's track is in another broadcast, as a transcoder's is. @param {Step} step */
export function isRemote({ broadcast, track }) {
  return Boolean(broadcast || track);
}

/** Whether a step takes no more of a line than another, which may be of another ladder. @param {Step} step @param {Step} limit */
export function within(step, limit) {
  if (step.name === limit.name) return true;
  if (step.height !== limit.height) return step.height < limit.height;
  if (step.bitrate && limit.bitrate) return step.bitrate <= SAME * limit.bitrate;
  return isRemote(step) || !isRemote(limit); // a transcoder makes less than its source
}

/** Sorts the best first. @param {Step} a @param {Step} b */
export function bestFirst(a, b) {
  return b.height - a.height || (b.bitrate ?? 0) - (a.bitrate ?? 0);
}

/** The index of the best step that is not needlessly large for a player.
 * @param {(Step & { rotation?: number })[]} ladder @param {number[]} size width and height in device pixels; zeros = unknown */
export function bestForSize(ladder, size) {
  if (size.includes(0)) return 0;
  const enough = ladder.findLast(({ width, height, rotation = 0 }) => {
    const [across, down] = rotation % 180 === 0 ? [width, height] : [height, width];
    return across * UPSCALE >= size[0] || down * UPSCALE >= size[1];
  });
  return enough ? ladder.findIndex(({ height }) => height === enough.height) : 0;
}

/** A step's bitrate: the catalog's, else the measured one, else a guess from another step's.
 * @param {Step} step @param {Step[]} ladder @param {Map<string, number>} measured by name */
export function bitrateOf(step, ladder, measured) {
  const known = (/** @type {Step} */ s) => s.bitrate || measured.get(s.name) || 0;
  const other = ladder.find(known) ?? TYPICAL;
  return known(step) || known(other) * (step.height && other.height ? step.height / other.height : 1) ** (2 * EXPONENT);
}

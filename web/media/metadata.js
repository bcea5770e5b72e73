// What a catalog says about how a track is presented: its aspect ratio, colour space and language.

/** @typedef {Pick<VideoDecoderConfig, "displayAspectWidth" | "displayAspectHeight" | "colorSpace">} Display */

/** The part of a decoder's configuration that says how frames are shown. What the browser would throw at is left out.
 * @param {any} entry of a rendition in a hang catalog @returns {Display} */
export function displayOf({ displayAspectWidth, displayAspectHeight, colorSpace }) {
  const shaped = [displayAspectWidth, displayAspectHeight].every((n) => Number.isInteger(n) && n > 0 && n < 2 ** 32);
  return { ...(shaped && { displayAspectWidth, displayAspectHeight }), ...(isKnown(colorSpace) && { colorSpace }) };
}

/** Whether the browser knows the names in a colour space: those of HDR came late. @param {VideoColorSpaceInit} [colorSpace] */
function isKnown(colorSpace) {
  try {
    return Boolean(colorSpace && new VideoColorSpace(colorSpace));
  } catch {
    return false;
  }
}

/** The entries of the audio menu. Each language is named in itself, and tracks that would read the same also get their names.
 * @param {{ name: string, label: string, language?: string }[]} tracks */
export function audioLabels(tracks) {
  const labels = tracks.map(({ name, label, language }) => label || (language && nameOf(language)) || name);
  return labels.map((label, i) => labels.indexOf(label) === labels.lastIndexOf(label) ? label : `${label} (${tracks[i].name})`);
}

/** @param {string} language a tag of BCP 47 */
function nameOf(language) {
  try {
    return new Intl.DisplayNames([language], { type: "language" }).of(language);
  } catch {
    return language;
  }
}

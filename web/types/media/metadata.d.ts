export type Display = Pick<VideoDecoderConfig, "displayAspectWidth" | "displayAspectHeight" | "colorSpace">;
/** @typedef {Pick<VideoDecoderConfig, "displayAspectWidth" | "displayAspectHeight" | "colorSpace">} Display */
/** The part of a decoder's configuration that says how frames are shown. What the browser would throw at is left out.
 * @param {any} entry of a rendition in a hang catalog @returns {Display} */
export declare function displayOf({ displayAspectWidth, displayAspectHeight, colorSpace }: any): Display;
/** The entries of the audio menu. Each language is named in itself, and tracks that would read the same also get their names.
 * @param {{ name: string, label: string, language?: string }[]} tracks */
export declare function audioLabels(tracks: {
    name: string;
    label: string;
    language?: string;
}[]): string[];

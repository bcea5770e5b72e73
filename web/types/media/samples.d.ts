export type Sample = {
    pts: number;
    key: boolean;
    data: Uint8Array;
};
/** @typedef {{ pts: number, key: boolean, data: Uint8Array }} Sample pts in microseconds */
/** The samples of a frame. @param {import("./catalog.js").Rendition} rendition @param {Uint8Array} payload
 * @param {boolean} first of its group, where decoding can begin @returns {Sample[]} */
export declare function samplesOf(rendition: import("./catalog.js").Rendition, payload: Uint8Array, first: boolean): Sample[];

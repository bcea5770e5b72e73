export type Sample = {
    pts: number;
    key: boolean;
    data: Uint8Array;
};
/** @typedef {{ pts: number, key: boolean, data: Uint8Array }} Sample pts in microseconds */
/** The samples of a frame that has passed selfContained. @param {import("./catalog.js").Rendition} rendition @param {Uint8Array} payload
 * @param {boolean} first of its group, where decoding can begin @returns {Sample[]} */
export declare function samplesOf(rendition: import("./catalog.js").Rendition, payload: Uint8Array, first: boolean): Sample[];
/** Whether the frames of a rendition have no time of their own, but go by that of MoQ. @param {import("./catalog.js").Rendition} rendition */
export declare function needsTimestamp({ container }: import("./catalog.js").Rendition): boolean;
/** Returns the payload of a frame in a form that has its time: as it is, or converted to the container "legacy". A frame without a
 * valid time becomes empty. @param {import("./catalog.js").Rendition} rendition @param {{ payload: Uint8Array, timestamp: number }} frame
 * @param {number} timescale of the track */
export declare function selfContained(rendition: import("./catalog.js").Rendition, { payload, timestamp }: {
    payload: Uint8Array;
    timestamp: number;
}, timescale: number): Uint8Array<ArrayBufferLike>;

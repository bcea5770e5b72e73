export type Rendition = import("../media/catalog.js").Rendition;
export declare class EmbeddedCaptions {
    #private;
    /** The channels that were seen or declared, with their languages; "" = unknown. @type {Map<string, string>} */
    channels: Map<string, string>;
    /** Loads the library, once. Until it is there, no channel has lines. */
    load(): Promise<void>;
    /** Takes the samples of a frame, in decoding order. @param {Rendition} rendition @param {import("../media/samples.js").Sample[]} samples */
    put(rendition: Rendition, samples: import("../media/samples.js").Sample[]): void;
    /** Like put, for an engine that does not parse frames. @param {Rendition} rendition @param {Uint8Array} payload @param {boolean} first of its group */
    putFragment(rendition: Rendition, payload: Uint8Array, first: boolean): void;
    /** Playback pauses, seeks, or changes to another publisher. */
    interrupt(): void;
    /** A frame is on the screen. @param {number} pts in milliseconds */
    shown(pts: number): void;
    /** The lines that belong to the frame on the screen. @param {string} channel */
    lines(channel: string): import("./decoder.js").Line[];
}

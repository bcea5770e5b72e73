export type Offer = {
    id: string;
    label: string;
    language: string;
    native?: TextTrack;
};
/** Captions that can be switched on. native: the browser's own track, when it plays HLS.
 * @typedef {{ id: string, label: string, language: string, native?: TextTrack }} Offer */
export declare class Captions {
    #private;
    get textTracks(): TextTrackList;
    /** The names of the tracks, for a menu. */
    get labels(): string[];
    /** The index of the track that is shown; -1 = none. */
    get showing(): number;
    set showing(index: number);
    /** Puts the captions over a video element in a shadow tree. @param {HTMLVideoElement} video */
    mount(video: HTMLVideoElement): void;
    /** Shows the captions of the frame on the screen. @param {import("./embedded.js").EmbeddedCaptions} embedded
     * @param {number} seconds the player's currentTime @param {boolean} visible whether there is video that they belong to
     * @param {number[]} size of the picture */
    showEmbedded(embedded: import("./embedded.js").EmbeddedCaptions, seconds: number, visible: boolean, size: number[]): void;
    /** Mirrors the tracks of an element that plays HLS. The browser decodes and draws them. @param {HTMLVideoElement} video */
    showNative(video: HTMLVideoElement): void;
}

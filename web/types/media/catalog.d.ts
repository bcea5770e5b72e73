export type Rendition = {
    /**
     * of its track; of one in another broadcast, its ID in the catalog
     */
    name: string;
    /**
     * of its track in that broadcast
     */
    remoteName?: string;
    kind: "video" | "audio";
    codec: string;
    /**
     * for the decoder
     */
    description?: Uint8Array;
    container: "cmaf" | "legacy" | "loc" | "raw" | "cts";
    /**
     * head of the MP4, with cmaf
     */
    init?: Uint8Array;
    /**
     * units of its times in a second
     */
    timescale: number;
    /**
     * of a picture; 0 = unknown
     */
    height: number;
    width: number;
    sampleRate: number;
    channels: number;
    /**
     * milliseconds that a player has to buffer at least
     */
    hold: number;
    label: string;
    /**
     * in bit/s; 0 = unknown
     */
    bitrate?: number;
    /**
     * the relative path of another broadcast that has the track
     */
    broadcast?: string;
    /**
     * in a transcoder's catalog: the track and the run that it is
     * made of; fallback: it is only for a browser that cannot decode that track
     */
    transcoded?: {
        from: string;
        run: string;
        fallback?: boolean;
    };
    /**
     * once that is merged into its source's: the name of the transcoder's track
     */
    track?: string;
    /**
     * of audio, as in BCP 47
     */
    language?: string;
    /**
     * aspect ratio and colour space of video
     */
    display?: import("./metadata.js").Display;
    /**
     * the CEA-608 channels in the video, with their languages
     */
    captions?: [string, string][];
    /**
     * by how many degrees pictures are turned clockwise: 0, 90, 180 or 270
     */
    rotation?: number;
    /**
     * after that, left and right are swapped
     */
    flip?: boolean;
};
/** What can be played of a catalog, the best pictures first.
 * @param {any} catalog @returns {{ video: Rendition[], audio: Rendition[], wall: number | null, run?: string,
 *   dataTracks?: import("./records.js").ListedTrack[] }} wall: the time of
 *   timestamp 0, in milliseconds since 1970; run: the id under which an archive records it */
export declare function read(catalog: any): {
    video: Rendition[];
    audio: Rendition[];
    wall: number | null;
    run?: string;
    dataTracks?: import("./records.js").ListedTrack[];
};
/** Returns a function that tells whether a group of a catalog track is the newest: relays send the newest first.
 * @returns {(now: number, sequence: number) => boolean} */
export declare function newestOnly(): (now: number, sequence: number) => boolean;
/** Whether a decoder that is set up for one plays the other. @param {Rendition} a @param {Rendition} b */
export declare function alike(a: Rendition, b: Rendition): boolean;
/** The names of all audio tracks that a catalog lists, the default first. @param {any} catalog @returns {string[]} */
export declare function audioOrder(catalog: any): string[];
/** The boxes of an MP4, each as its name and what is in it. @param {Uint8Array} bytes @returns {Generator<[string, Uint8Array]>} */
export declare function boxes(bytes: Uint8Array): Generator<[string, Uint8Array]>;
/** What is in the box at the end of a path; throws where there is none. @param {Uint8Array} bytes @param {string[]} path */
export declare function inside(bytes: Uint8Array, ...path: string[]): Uint8Array<ArrayBufferLike>;

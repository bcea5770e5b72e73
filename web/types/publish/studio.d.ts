export declare class Studio {
    #private;
    /** Is called a few times a second at least. */
    ticked: () => void;
    /** @param {MediaStream} stream @param {HTMLVideoElement} video that shows it
     * @param {import("../broadcast.js").Broadcast} broadcast @param {(err: Error) => void} failed
     * @param {string} [lang] of the sound, as in BCP 47 */
    constructor(stream: MediaStream, video: HTMLVideoElement, broadcast: import("../broadcast.js").Broadcast, failed: (err: Error) => void, lang?: string);
    /** Pictures that were encoded, and those that were left out. */
    get stats(): {
        pictures: any;
        dropped: any;
        sound: boolean;
    };
    /** The timestamp that a frame captured now gets, in milliseconds; null before the first frame and after the end. */
    get mediaTime(): number;
    /** Adds a track, and lists it in the catalogs. Returns nothing after the end.
     * @param {import("../media/records.js").ListedTrack} listed @param {{ timescale: number, priority: number }} info */
    addDataTrack(listed: import("../media/records.js").ListedTrack, info: {
        timescale: number;
        priority: number;
    }): any;
    /** @param {string} name @param {typeof import("./datawriters.js").TRACK_INFO} info */
    addUnlistedTrack(name: string, info: typeof import("./datawriters.js").TRACK_INFO): any;
    /** Silence instead of sound: the track goes on. @param {boolean} muted */
    set muted(muted: boolean);
    /** Ends it, and lets go of the devices. */
    close(): void;
}

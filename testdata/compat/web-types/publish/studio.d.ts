export class Studio {
    /** @param {MediaStream} stream @param {HTMLVideoElement} video that shows it
     * @param {import("../broadcast.js").Broadcast} broadcast @param {(err: Error) => void} failed */
    constructor(stream: MediaStream, video: HTMLVideoElement, broadcast: import("../broadcast.js").Broadcast, failed: (err: Error) => void);
    /** Pictures that were encoded, and those that were left out. */
    get stats(): {
        pictures: number;
        dropped: number;
        sound: boolean;
    };
    /** Silence instead of sound: the track goes on. @param {boolean} muted */
    set muted(muted: boolean);
    /** Ends it, and lets go of the devices. */
    close(): void;
    #private;
}

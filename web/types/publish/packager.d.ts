export type Outgoing = {
    name: string;
    format: import("./mp4.js").Format;
    init: string;
    track: import("../broadcast.js").TrackWriter;
    group: import("../broadcast.js").GroupWriter | null;
    began: number;
    last: number;
    step: number;
    waiting: {
        time: number;
        data: Uint8Array;
    }[];
};
export type Chunk = {
    time: number;
    key: boolean;
    data: Uint8Array;
};
/** @typedef {{ name: string, format: import("./mp4.js").Format, init: string, track: import("../broadcast.js").TrackWriter,
 *   group: import("../broadcast.js").GroupWriter | null, began: number, last: number, step: number,
 *   waiting: { time: number, data: Uint8Array }[] }} Outgoing */
/** An encoded picture or packet of sound; time in microseconds. @typedef {{ time: number, key: boolean, data: Uint8Array }} Chunk */
export declare class Packager {
    #private;
    /** @param {import("../broadcast.js").Broadcast} broadcast @param {number} wall time of timestamp 0, in milliseconds since 1970
     * @param {string} [lang] of the sound, as in BCP 47 */
    constructor(broadcast: import("../broadcast.js").Broadcast, wall: number, lang?: string);
    /** Says what follows: all tracks at the beginning, and one that changes. That gets another name, so that no player feeds a decoder
     * with what it was not made for. @param {import("./mp4.js").Format[]} formats */
    begin(...formats: import("./mp4.js").Format[]): void;
    /** Says it again if timestamp 0 was at another time than thought: the source's clock has left ours.
     * @param {number} wall in milliseconds since 1970 */
    correct(wall: number): void;
    /** Adds a data track or an event timeline, and lists it in the catalogs.
     * @param {import("../media/records.js").ListedTrack} listed @param {{ timescale: number, priority: number }} info */
    addDataTrack(listed: import("../media/records.js").ListedTrack, info: {
        timescale: number;
        priority: number;
    }): any;
    /** Adds a track that no catalog lists.
     * @param {string} name @param {typeof import("./datawriters.js").TRACK_INFO} info */
    addUnlistedTrack(name: string, info: typeof import("./datawriters.js").TRACK_INFO): any;
    /** @param {Chunk} chunk in the order in which it is shown, too: encoders of live pictures look at none that follow */
    picture({ time, key, data }: Chunk): void;
    /** @param {Chunk} chunk */
    sound({ time, data }: Chunk): void;
    /** Says that it was all. The broadcast is closed by its owner. */
    close(): void;
}

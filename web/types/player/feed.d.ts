export type Cursor = {
    group: number;
    index: number;
};
export type Frame = Cursor & {
    payload: Uint8Array;
    timestamp: number;
    timescale: number;
    gap: {
        groups: number;
        newPublisher: boolean;
    } | null;
};
export type Reader = {
    attach(session: any): void;
    close(): void;
} & AsyncIterable<Frame>;
export type OpenReader = (path: string, track: string, options: {
    start?: number;
}) => Reader;
export type Place = {
    session: import("../moq.js").Session;
    /**
     * of the broadcast, or of its replay
     */
    path: string;
    catalog: import("../media/catalogs.js").Catalog;
    recording: {
        position: number;
        index(track: string): import("../media/replay.js").DataIndex;
    } | null;
};
export declare class Feed {
    #private;
    /** The last frame that was taken; null = none. @type {Cursor | null} */
    cursor: Cursor | null;
    /** The time of that frame. */
    newest: number;
    /** @param {import("../media/records.js").ListedTrack} track @param {import("./schedule.js").Schedule} schedule
     * @param {{ cursor?: Cursor | null, open?: OpenReader }} [options] cursor: goes on after it */
    constructor(track: import("../media/records.js").ListedTrack, schedule: import("./schedule.js").Schedule, { cursor, open }?: {
        cursor?: Cursor | null;
        open?: OpenReader;
    });
    /** Does what is due. Call it every BEAT. @param {Place} place */
    beat(place: Place): void;
    close(): void;
}

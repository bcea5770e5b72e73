/** What the tracks of both writers are created with. They are small, and go before audio and video. */
export declare const TRACK_INFO: {
    timescale: number;
    priority: number;
};
export type Track = Pick<import("../broadcast.js").TrackWriter, "group">;
export type OutgoingEvent = {
    id: string;
    type: string;
    value: unknown;
    time: number;
    duration: number;
};
export declare class MessageWriter {
    #private;
    /** @param {Track} track */
    constructor(track: Track);
    /** Returns the time of the message. @param {number} now @param {string | ArrayBuffer | ArrayBufferView} data */
    write(now: number, data: string | ArrayBuffer | ArrayBufferView): any;
    /** Call it a few times a second. @param {number} now */
    advance(now: number): void;
}
/** The first object of a group has all records that still apply, and each further one a new one (MSF, 8.3). */
export declare class EventWriter {
    #private;
    /** @param {Track} track
     * @param {Track} once gets the same groups without repeats, for viewers who must not have what was sent before some time */
    constructor(track: Track, once: Track);
    /** An event whose id repeats one that still applies is left out. @param {number} now @param {OutgoingEvent} event */
    write(now: number, event: OutgoingEvent): void;
    /** Publishes what is due, repeats the records that still apply, and says once when there are none. Call it a few times a second.
     * @param {number} now */
    advance(now: number): void;
}

export namespace TRACK_INFO {
    let timescale: number;
    let priority: number;
}
export class MessageWriter {
    /** @param {Track} track */
    constructor(track: Track);
    /** Returns the time of the message. @param {number} now @param {string | ArrayBuffer | ArrayBufferView} data */
    write(now: number, data: string | ArrayBuffer | ArrayBufferView): number;
    /** Call it a few times a second. @param {number} now */
    advance(now: number): void;
    #private;
}
/** The first object of a group has all records that still apply, and each further one a new one (MSF, 8.3). */
export class EventWriter {
    /** @param {Track} track */
    constructor(track: Track);
    /** An event whose id repeats one that still applies is left out. @param {number} now @param {OutgoingEvent} event */
    write(now: number, event: OutgoingEvent): void;
    /** Repeats the records that still apply, and says once when there are none. Call it a few times a second.
     * @param {number} now */
    advance(now: number): void;
    #private;
}
export type Track = Pick<import("../broadcast.js").TrackWriter, "group">;
export type OutgoingEvent = {
    id: string;
    type: string;
    value: unknown;
    time: number;
    duration: number;
};

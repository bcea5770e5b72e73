/** The event type of our own timelines, the track that has them, and its name for the events of the control API. */
export declare const EVENT_TYPE = "io.github.moqmesh.event", EVENTS = "events", API_EVENTS = "events.api";
/** How long after its end a publisher still repeats a record. */
export declare const LINGER = 10000;
export declare const MAX_DURATION: number;
export declare const MAX_DATA_TRACKS = 32;
export type ListedTrack = {
    name: string;
    eventType: string;
    recorded?: boolean;
};
export type EventRecord = {
    /**
     * is the same for its repeats
     */
    identity: string;
    /**
     * on the video's clock
     */
    time: number;
    duration: number;
    type: string;
    /**
     * "" = it has none
     */
    id: string;
    /**
     * that an event of the control API belongs to
     */
    run: string;
    value: unknown;
    /**
     * of its data, in bytes
     */
    size: number;
};
export type Context = {
    eventType: string;
    sent: number;
    wall: number | null;
};
/** eventType: "" = a track of plain messages; recorded: a replay has groups of it.
 * @typedef {{ name: string, eventType: string, recorded?: boolean }} ListedTrack */
/** @typedef {object} EventRecord
 * @property {string} identity is the same for its repeats
 * @property {number} time on the video's clock
 * @property {number} duration
 * @property {string} type
 * @property {string} id "" = it has none
 * @property {string} run that an event of the control API belongs to
 * @property {unknown} value
 * @property {number} size of its data, in bytes */
/** Where an object stands. sent: its timestamp; wall: the Unix time of timestamp 0, null = unknown.
 * @typedef {{ eventType: string, sent: number, wall: number | null }} Context */
/** @param {string} text */
export declare const byteLength: (text: string) => number;
/** Whether a value can be the id or the type of an event. @param {unknown} text @returns {text is string} */
export declare function isName(text: unknown): text is string;
/** Reads the field dataTracks of a hang catalog. @param {unknown} field @returns {ListedTrack[]} */
export declare function listedTracks(field: unknown): ListedTrack[];
/** Reads an object of a timeline. skipped: some or all of it is malformed, or beyond a limit.
 * @param {Uint8Array} payload @param {Context} context @returns {{ records: EventRecord[], skipped: boolean }} */
export declare function readRecords(payload: Uint8Array, context: Context): {
    records: EventRecord[];
    skipped: boolean;
};

/** Whether a value can be the id or the type of an event. @param {unknown} text @returns {text is string} */
export function isName(text: unknown): text is string;
/** Reads the field dataTracks of a hang catalog. @param {unknown} field @returns {ListedTrack[]} */
export function listedTracks(field: unknown): ListedTrack[];
/** Reads an object of a timeline. skipped: some or all of it is malformed, or beyond a limit.
 * @param {Uint8Array} payload @param {Context} context @returns {{ records: EventRecord[], skipped: boolean }} */
export function readRecords(payload: Uint8Array, context: Context): {
    records: EventRecord[];
    skipped: boolean;
};
export const EVENT_TYPE: "io.github.moqmesh.event";
export const EVENTS: "events";
export const API_EVENTS: "events.api";
/** How long after its end a publisher still repeats a record. */
export const LINGER: 10000;
export const MAX_DURATION: number;
export const MAX_DATA_TRACKS: 32;
export function byteLength(text: string): number;
/**
 * eventType: "" = a track of plain messages; recorded: a replay has groups of it.
 */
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
/**
 * Where an object stands. sent: its timestamp; wall: the Unix time of timestamp 0, null = unknown.
 */
export type Context = {
    eventType: string;
    sent: number;
    wall: number | null;
};

import { Timeline } from "./timeline.js";
export type Connection = {
    session: import("../moq.js").Session;
    link: import("../chooser/link.js").Link;
    prefix: string;
};
export type RecordedTrack = {
    rendition: import("./catalog.js").Rendition;
    /**
     * the name of that track
     */
    timeline: string;
    start: number;
    /**
     * Infinity until it has ended
     */
    end: number;
    /**
     * a track that changes its format under one name counts as one for each format
     */
    firstGroup: number;
    /**
     * Infinity for the newest format
     */
    lastGroup: number;
};
export type DataIndex = {
    timeline: Timeline;
    absent: boolean;
};
/** prefix: under which this relay has the runs of the broadcast.
 * @typedef {{ session: import("../moq.js").Session, link: import("../chooser/link.js").Link, prefix: string }} Connection */
/** @typedef {object} RecordedTrack
 * @property {import("./catalog.js").Rendition} rendition
 * @property {string} timeline the name of that track
 * @property {number} start
 * @property {number} end Infinity until it has ended
 * @property {number} firstGroup a track that changes its format under one name counts as one for each format
 * @property {number} lastGroup Infinity for the newest format */
/** The timeline of a data track. absent: the archive has refused it. @typedef {{ timeline: Timeline, absent: boolean }} DataIndex */
export declare class Replay {
    #private;
    /** What the publisher's newest catalog says. @type {import("./catalogs.js").Catalog} */
    catalog: import("./catalogs.js").Catalog;
    /** The best video first. Audio is in the publisher's order, since the first is the default, as it is live. @type {RecordedTrack[]} */
    tracks: RecordedTrack[];
    /** Whether the run is over. */
    ended: boolean;
    /** The spans of the broadcast; null: the archive lists none; undefined: it has not answered on this connection.
     * @type {import("./spans.js").Listing | null | undefined} */
    listing: import("./spans.js").Listing | null | undefined;
    /** @param {string} run @param {Pick<typeof import("../chooser/clock.js").clock, "sleep">} clock @param {() => void} changed */
    constructor(run: string, clock: Pick<typeof import("../chooser/clock.js").clock, "sleep">, changed: () => void);
    /** Where it is announced; null: nowhere at the moment. */
    get connection(): Connection;
    set connection(connection: Connection);
    /** When the newest group begins, of the timelines that are followed; -Infinity: unknown. */
    get newest(): number;
    /** How long a group lasts, in the followed timeline that has the longest. */
    get step(): number;
    /** A time that the run is known to have reached. */
    get reached(): number;
    /** A track's timeline, which is empty until it has arrived. It is followed from the first call on: it can be megabytes.
     * @param {RecordedTrack} track */
    timeline({ timeline: name }: RecordedTrack): Timeline;
    /** The spans of a page of the listing, which is followed from the first call on; undefined: it has not come. @param {number} number */
    page(number: number): import("./spans.js").Span[];
    /** A data track's timeline, which is followed from the first call on, until the connection changes.
     * @param {string} track @returns {DataIndex} */
    dataIndex(track: string): DataIndex;
    /** Yields the payloads of a group. Throws as Session.fetch does, and when the connection changes.
     * @param {RecordedTrack} track @param {{ sequence: number }} group @param {AbortSignal} signal
     * @param {(response: import("../moq.js").Group) => void} answered is called when the group begins to arrive */
    fetch({ rendition }: RecordedTrack, group: {
        sequence: number;
    }, signal: AbortSignal, answered: (response: import("../moq.js").Group) => void): AsyncGenerator<Uint8Array<ArrayBufferLike>, void, unknown>;
    /** Says that no frame of a group is due, so that the chooser does not take the silence for a dead relay. @param {object} group */
    rest(group: object, link?: import("../chooser/link.js").Link): void;
    /** Asks the relay for the first group that the recording has from one on.
     * @param {RecordedTrack} track @param {number} start @param {AbortSignal} signal */
    firstFrom({ rendition }: RecordedTrack, start: number, signal: AbortSignal): Promise<number>;
    /** Its name in the session of the connection. Throws without one. */
    get path(): string;
}

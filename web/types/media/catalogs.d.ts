import { read } from "./catalog.js";
/** Where a transcoder publishes, below its source. */
export declare const TRANSCODED = ".transcode.hang";
export type Session = import("../moq.js").Session;
export type Track = import("../moq.js").Track;
export type Catalog = ReturnType<typeof read>;
/** @typedef {import("../moq.js").Session} Session */
/** @typedef {import("../moq.js").Track} Track */
/** @typedef {ReturnType<typeof read>} Catalog */
/** @param {Session} session @param {string} broadcast */
export declare function subscribeToCatalog(session: Session, broadcast: string): Promise<import("../moq.js").Track>;
/** Follows a catalog until the function that it returns is called. With awaitEnd, that function leaves the current subscription
 * open until its next call, only to learn whether the track finishes.
 * @param {Session} session @param {string} broadcast
 * @param {{ take: (catalog: Catalog) => void, lost: () => void, finished?: () => void, early?: Promise<Track | null> | null, rarest?: number }} options lost: a
 *   subscription has ended or was refused; finished: before that, if the publisher has ended the track;
 *   early: one to begin with, unless it was refused; rarest: the longest pause */
export declare function followCatalog(session: Session, broadcast: string, { take, lost, finished, early, rarest }: {
    take: (catalog: Catalog) => void;
    lost: () => void;
    finished?: () => void;
    early?: Promise<Track | null> | null;
    rarest?: number;
}): ({ awaitEnd }?: {
    awaitEnd?: boolean;
}) => void;
/** Follows what transcoders offer for a broadcast, for as long as the session lasts.
 * @param {Session} session @param {string} source @param {(catalog: Catalog | null) => void} offered */
export declare function followTranscoded(session: Session, source: string, offered: (catalog: Catalog | null) => void): Promise<void>;

/** The type of its stream, and the bit in SETUP of those who answer it. */
export declare const FETCH_NEIGHBOURS = 11637, TAKES_NEIGHBOURS = 128;
/** Returns the beginning of the answer.
 * @param {import("./broadcast.js").GroupWriter[]} groups ascending @param {number} at where the group is among them, or would be */
export declare function tellNeighbours(groups: import("./broadcast.js").GroupWriter[], at: number): Uint8Array<ArrayBuffer>;
/** Reads that, and returns whether the group's own number is unused.
 * @param {import("./bytes.js").Reader} reader @param {number} sequence @param {(first: number, last: number) => void} onUnused */
export declare function readNeighbours(reader: import("./bytes.js").Reader, sequence: number, onUnused: (first: number, last: number) => void): Promise<boolean>;

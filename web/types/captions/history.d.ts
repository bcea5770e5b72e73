export type Packet = {
    pts: number;
    pairs: import("./sei.js").Pair[];
};
export type Group = {
    from: number;
    to: number;
    keySize: number;
    packets: Packet[];
};
export declare class History {
    #private;
    /** Counts the times that it has started over. */
    epoch: number;
    /** What follows may be of another publisher or time. The history stays if it has the next key frame, as after a pause. */
    interrupt(): void;
    /** Starts a group. @param {object} rendition @param {number} pts @param {number} keySize of its key frame, in bytes */
    begin(rendition: object, pts: number, keySize: number): void;
    /** Takes every frame, also one without pairs. @param {object} rendition @param {Packet} packet */
    add(rendition: object, packet: Packet): void;
    /** The packets after one time, up to another. Where groups overlap, the one that reaches furthest counts: the other may have been
     * cut short before its B-frames. @param {number} after @param {number} until */
    between(after: number, until: number): any[];
}

export type RecentGroup = {
    payloads: Uint8Array[];
    complete: boolean;
};
/** The first frames of a group. complete: it has no others. @typedef {{ payloads: Uint8Array[], complete: boolean }} RecentGroup */
export declare class RecentGroups {
    #private;
    /** @param {number} sequence */
    get(sequence: number): RecentGroup;
    /** A frame has arrived. Two sessions may bring the same one. Of a group that exceeds the bounds alone, the beginning is kept.
     * @param {number} sequence of its group @param {number} index within that @param {Uint8Array} payload */
    add(sequence: number, index: number, payload: Uint8Array): void;
    /** A group has ended. @param {number} sequence @param {number} frames how many it had */
    end(sequence: number, frames: number): void;
}

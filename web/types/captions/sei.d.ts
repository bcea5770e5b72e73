export type Pair = [field: number, first: number, second: number];
/** The pairs of a frame, without padding.
 * @param {{ codec: string, description?: Uint8Array }} rendition @param {Uint8Array} frame @returns {Pair[]} */
export declare function pairsOf({ codec, description }: {
    codec: string;
    description?: Uint8Array;
}, frame: Uint8Array): Pair[];

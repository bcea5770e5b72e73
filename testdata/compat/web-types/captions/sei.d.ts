/** The pairs of a frame, without padding.
 * @param {{ codec: string, description?: Uint8Array }} rendition @param {Uint8Array} frame @returns {Pair[]} */
export function pairsOf({ codec, description }: {
    codec: string;
    description?: Uint8Array;
}, frame: Uint8Array): Pair[];
/**
 * Two bytes without their parity bits. Field 0 carries CC1 and CC2, field 1 CC3 and CC4.
 */
export type Pair = [field: number, first: number, second: number];

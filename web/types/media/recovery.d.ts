/** A picture with a recovery point before it; null: it is not H.264. The encoder's own recovery point comes later, and so still
 * tells the decoder when the picture is complete.
 * @param {Uint8Array} picture @param {{ codec: string, description?: Uint8Array }} rendition */
export declare function withRecoveryPoint(picture: Uint8Array, { codec, description }: {
    codec: string;
    description?: Uint8Array;
}): Uint8Array<ArrayBuffer>;

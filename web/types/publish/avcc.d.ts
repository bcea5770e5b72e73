/** Firefox doubles the first byte of each parameter set, and other decoders reject that. A sound SPS never begins with two equal
 * bytes: the second is the profile, and no profile has the value of an SPS's header.
 * @param {Uint8Array<ArrayBuffer>} avcC @returns {Uint8Array<ArrayBuffer>} the same, unless it has that fault */
export declare function repaired(avcC: Uint8Array<ArrayBuffer>): Uint8Array<ArrayBuffer>;

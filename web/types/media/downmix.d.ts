/** Returns at most two channels. Of an unknown layout, they are the first two.
 * @param {Float32Array<ArrayBuffer>[]} channels of the same length @returns {Float32Array<ArrayBuffer>[]} */
export declare function downmix(channels: Float32Array<ArrayBuffer>[]): Float32Array<ArrayBuffer>[];

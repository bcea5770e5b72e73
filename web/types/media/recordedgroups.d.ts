export type Listing = {
    groups: number[];
    last: number;
};
/** @typedef {{ groups: number[], last: number }} Listing the recorded groups in ascending order, and the highest number that it covers */
/** Reads the frame of a listing. Throws if it is cut short. @param {Uint8Array} bytes @returns {Listing} */
export declare function readGroups(bytes: Uint8Array): Listing;

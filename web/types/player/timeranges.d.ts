/** @param {[number, number] | null | undefined} range the only one, in seconds @returns {TimeRanges} */
export declare function timeRanges(range: [number, number] | null | undefined): TimeRanges;

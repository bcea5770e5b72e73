/** @param {[number, number] | null | undefined} range the only one, in seconds @returns {TimeRanges} */
export function timeRanges(range: [number, number] | null | undefined): TimeRanges;

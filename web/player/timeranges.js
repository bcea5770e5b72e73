// A TimeRanges, which browsers do not let a page construct.

/** @param {[number, number] | null | undefined} range the only one, in seconds @returns {TimeRanges} */
export function timeRanges(range) {
  const at = (/** @type {number} */ side) => (/** @type {number} */ index) => {
    if (!range || index !== 0) throw new DOMException(`There is no range ${index}`, "IndexSizeError");
    return range[side];
  };
  return { length: range ? 1 : 0, start: at(0), end: at(1) };
}

// Binary search in lists of groups.

/** The index of the first group whose sequence is at least the given one; the length of the list if there is none.
 * @param {{ sequence: number }[]} groups sorted by sequence @param {number} sequence */
export function indexFrom(groups, sequence) {
  let low = 0, high = groups.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (groups[middle].sequence < sequence) low = middle + 1;
    else high = middle;
  }
  return low;
}

// Which groups a replay has around a number: see "Listings of groups" in docs/reference/archive.md.

/** The kind of a stretch of groups that can be fetched. */
const RECORDED = 0;

/** How many of them are read. An archive lists up to 256. */
const MOST = 4096;

/** @typedef {{ groups: number[], last: number }} Listing the recorded groups in ascending order, and the highest number that it covers */

/** Reads the frame of a listing. Throws if it is cut short. @param {Uint8Array} bytes @returns {Listing} */
export function readGroups(bytes) {
  let at = 0;
  const number = () => { // unsigned LEB128; above 2^53 it is rounded
    for (let n = 0, weight = 1; at < bytes.length; weight *= 128) {
      n += (bytes[at] & 127) * weight;
      if (bytes[at++] < 128) return n;
    }
    throw new Error("a listing of groups is cut short");
  };
  const groups = [];
  let first = number();
  while (at < bytes.length && groups.length < MOST) {
    const kind = bytes[at++], count = number() + 1;
    const read = kind === RECORDED ? Math.min(count, MOST - groups.length) : count;
    for (let i = 0; kind === RECORDED && i < read; i++) groups.push(first + i);
    first += read;
  }
  return { groups, last: first - 1 };
}

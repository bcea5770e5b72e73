// A FETCH whose answer begins with the unused numbers around its group, so that a reader learns which to fetch next. It is an
// extension of ours; docs/reference/objects.md has the format.

import { Writer } from "./bytes.js";

/** The type of its stream, and the bit in SETUP of those who answer it. */
export const FETCH_NEIGHBOURS = 0x2d75, TAKES_NEIGHBOURS = 128;

/** How many runs of unused numbers are told on each side. */
const NEIGHBOURS = 24;

/** Returns the beginning of the answer.
 * @param {import("./broadcast.js").GroupWriter[]} groups ascending @param {number} at where the group is among them, or would be */
export function tellNeighbours(groups, at) {
  const runs = groups.slice(Math.max(at - NEIGHBOURS, 0), at + NEIGHBOURS).filter((group) => group.unused > 0);
  const answer = new Writer().varint(runs.length);
  let next = 0;
  for (const { sequence, unused } of runs) {
    answer.varint(sequence - unused - next).varint(unused - 1);
    next = sequence;
  }
  return answer.done();
}

/** Reads that, and returns whether the group's own number is unused.
 * @param {import("./bytes.js").Reader} reader @param {number} sequence @param {(first: number, last: number) => void} onUnused */
export async function readNeighbours(reader, sequence, onUnused) {
  let unused = false;
  for (let count = await reader.varint(), next = 0; count > 0; count--) {
    const first = next + await reader.varint(), last = first + await reader.varint();
    onUnused(first, last);
    unused ||= first <= sequence && sequence <= last;
    next = last + 1;
  }
  return unused;
}

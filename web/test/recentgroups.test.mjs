import assert from "node:assert/strict";
import test from "node:test";
import { RecentGroups } from "../media/recentgroups.js";

function bring(recent, sequence, frames, bytes = 1) {
  for (let i = 0; i < frames; i++) recent.add(sequence, i, new Uint8Array(bytes).fill(i));
}

test("a group that two sessions bring is kept once, and is complete when one has brought all of it", () => {
  const recent = new RecentGroups();
  bring(recent, 7, 2);
  bring(recent, 7, 3);
  assert.equal(recent.get(7).complete, false);
  recent.end(7, 3);
  assert.deepEqual([recent.get(7).payloads.map(([i]) => i), recent.get(7).complete], [[0, 1, 2], true]);
});

test("the oldest groups make room", () => {
  const recent = new RecentGroups();
  for (let sequence = 0; sequence < 10; sequence++) bring(recent, sequence, 500);
  assert.deepEqual([5, 6, 9].map((sequence) => recent.get(sequence)?.payloads.length), [undefined, 500, 500]);
});

for (const [what, frames, bytes, kept] of [["many frames", 3000, 1, 2000], ["large frames", 10, 1 << 20, 4]]) {
  test(`of a group with too ${what} the beginning is kept, which is not complete`, () => {
    const recent = new RecentGroups();
    bring(recent, 0, frames, bytes);
    recent.end(0, frames);
    assert.deepEqual([recent.get(0).payloads.length, recent.get(0).complete], [kept, false]);
  });
}

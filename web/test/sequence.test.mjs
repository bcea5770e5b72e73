import assert from "node:assert/strict";
import test from "node:test";
import { Sequence } from "../media/sequence.js";

function collect() {
  const out = [];
  return { out, sequence: new Sequence((frame) => out.push(frame)) };
}

test("groups that overtake each other come out in order", () => {
  const { out, sequence } = collect();
  const first = sequence.begin(7, () => {}), second = sequence.begin(8, () => {});
  second("8.0");
  first("7.0");
  second(null);
  first("7.1");
  assert.deepEqual(out, ["7.0", "7.1"]);
  first(null);
  assert.deepEqual(out, ["7.0", "7.1", "8.0"]);
});

test("a group that two sessions bring comes out once", () => {
  const { out, sequence } = collect();
  const old = sequence.begin(1, () => {}), next = sequence.begin(1, () => {});
  old("a");
  next("a");
  next("b"); // the old session is gone by now
  next(null);
  assert.deepEqual(out, ["a", "b"]);
});

test("what is late is passed over when the next group is due", () => {
  const { out, sequence } = collect();
  let cancelled = 0;
  sequence.begin(1, () => cancelled++)("a");
  const third = sequence.begin(3, () => {});
  third("c");
  assert.equal(sequence.advance(() => false), 0);
  assert.equal(sequence.advance((frame) => frame === "c"), 2);
  assert.deepEqual(out, ["a", "c"]);
  assert.equal(cancelled, 1);
  assert.equal(sequence.begin(2, () => {}), null, "a group before the one that plays");
});

test("numbers that begin anew are another publisher's", () => {
  const { sequence } = collect();
  assert.equal(sequence.foreign(0, 500), false);
  assert.equal(sequence.foreign(100, 499), false, "relays differ by a little");
  assert.equal(sequence.foreign(100, 1), true);
  for (let at = 200; at < 9000; at += 100) assert.equal(sequence.foreign(at, 500 + at / 20), false);
  assert.equal(sequence.foreign(9000, 900), false, "50 groups of a frame each are late");
  assert.equal(sequence.foreign(9000, 780), true);
  const { sequence: young } = collect();
  for (let at = 0; at < 6000; at += 1000) young.foreign(at, at / 1000);
  assert.equal(young.foreign(6000, 0), true, "its encoder was killed soon");
});

test("what waits for a group that never comes is bounded", () => {
  const { out, sequence } = collect();
  let cancelled = 0;
  sequence.begin(0, () => cancelled++);
  const second = sequence.begin(1, () => {});
  for (let i = 0; i < 10_000; i++) second(i);
  assert.equal(out.length, 10_000);
  assert.equal(cancelled, 1);
  const many = collect();
  for (let i = 0; i < 10_000; i++) many.sequence.begin(i, () => cancelled++);
  assert.ok(cancelled > 9000, `${cancelled} groups were given up`);
  assert.equal(many.sequence.begin(10, () => {}), null);
});

test("unused numbers are not waited for, and are no misses", () => {
  const { out, sequence } = collect();
  const bring = (number) => {
    assert.equal(sequence.foreign(number / 1e4, number), false);
    const put = sequence.begin(number, () => {});
    put(number / 1e6);
    put(null);
  };
  bring(1e6);
  bring(2e6);
  sequence.unused(1e6 + 1, 2e6 - 1); // the group has overtaken it
  assert.deepEqual(out, [1, 2]);
  for (const group of [3e6, 4e6, 5e6, 6e6]) sequence.unused(group - 1e6 + 1, group - 1);
  bring(4e6);
  bring(3e6);
  assert.deepEqual(out, [1, 2, 3, 4]);
  bring(6e6);
  assert.deepEqual([out.length, sequence.advance(() => true), out.at(-1)], [4, 1, 6], "a real loss");
});

import assert from "node:assert/strict";
import { test } from "node:test";

import { Order } from "../messages/order.js";
import { groupNumbers, seeded } from "./seeded.mjs";

const LIMITS = { maxAge: 1000, wait: 1000, maxBytes: 1 << 20 }, START = { group: 0, index: 0 };

/** Brings the first frames of a group on a stream of its own. */
function bring(order, now, group, { frames = 1, complete = true, size = 0 } = {}) {
  const stream = { close() {} }, entry = order.open(now, group, stream);
  if (!entry) return;
  for (let index = 0; index < frames; index++) {
    order.add(entry, { group, index, timestamp: now, timescale: 1000, payload: new Uint8Array(size) });
  }
  order.close(entry, stream, complete);
}

/** Takes what is ready: "group.index", with "-N" for the groups that were skipped in between. */
function drain(order, now) {
  const got = [];
  for (let frame = true; frame;) {
    frame = order.take(now);
    if (order.skipped > 0) got.push(`-${order.skipped}`);
    order.skipped = 0;
    if (frame) got.push(`${frame.group}.${frame.index}`);
  }
  order.waited(now);
  return got.join(" ");
}

test("a missing group holds later ones up until the deadline, which then do not count as late", () => {
  const order = new Order(LIMITS, START);
  for (const group of [0, 3, 4]) bring(order, 0, group);
  assert.equal(drain(order, 0), "0.0");
  assert.deepEqual([order.hole(), order.deadline], [{ from: 1, to: 3, expired: false }, 1000]);
  assert.equal(drain(order, 999), "");
  assert.equal(drain(order, 1000), "-2 3.0 4.0");
});

test("groups that the relay lacks are not waited for", () => {
  const order = new Order(LIMITS, START);
  bring(order, 0, 1000);
  bring(order, 0, 1002);
  order.loseBelow(1000);
  order.lose(1001);
  assert.equal(order.hole(), null);
  assert.equal(drain(order, 0), "-1000 1000.0 -1 1002.0");
});

test("a slow reader loses what is older than maxAge, and nothing else", () => {
  const order = new Order(LIMITS, START);
  for (let group = 0; group < 5; group++) bring(order, 100 * group, group);
  assert.equal(drain(order, 1250), "-2 2.0 3.0 4.0");
});

test("the oldest frames make room, also within one group", () => {
  const order = new Order(LIMITS, START);
  for (let group = 0; group < 5; group++) bring(order, 0, group, { size: 400_000 });
  assert.equal(drain(order, 0), "-3 3.0 4.0");
  bring(order, 0, 5, { frames: 5, size: 400_000 });
  assert.equal(drain(order, 0), "-1 5.3 5.4");
});

test("the last groups of a track are waited for, and counted if they do not come", () => {
  const order = new Order(LIMITS, START);
  bring(order, 0, 0);
  order.finish(0, 3);
  assert.deepEqual([drain(order, 0), order.done, order.hole()?.to], ["0.0", false, 3]);
  assert.deepEqual([drain(order, 1000), order.done], ["-2", true]);
});

test("a publisher that returns is continued at the frame where it was left", () => {
  const before = new Order(LIMITS, START);
  bring(before, 0, 0, { frames: 2, complete: false });
  const order = new Order(LIMITS, before.position);
  bring(order, 0, 0, { frames: 3 });
  assert.equal(drain(order, 0), "0.2");
});

test("groups that come in any order, in part and more than once, are delivered once and in order", () => {
  for (let seed = 0; seed < 200; seed++) {
    const { below } = seeded(seed), order = new Order(LIMITS, START), got = [];
    const lengths = Array.from({ length: 20 }, () => 1 + below(3));
    const numbers = groupNumbers(seed, lengths.length);
    order.finish(0, numbers.at(-1) + 1);
    while (!order.done) {
      const group = below(lengths.length), complete = below(2) === 0;
      bring(order, 0, numbers[group], { frames: complete ? lengths[group] : below(lengths[group] + 1), complete });
      const next = below(lengths.length); // declarations come in any order, too
      if (numbers[next] - numbers[next - 1] > 1) order.unused(numbers[next - 1] + 1, numbers[next] - 1);
      got.push(drain(order, 0));
    }
    const want = lengths.flatMap((length, group) => Array.from({ length }, (_, index) => `${numbers[group]}.${index}`));
    assert.equal(got.filter((text) => text).join(" "), want.join(" "), `seed ${seed}`);
  }
});

test("unused numbers are neither awaited, fetched nor counted", () => {
  const order = new Order(LIMITS, START);
  for (const group of [0, 1000, 3000]) bring(order, 0, group);
  for (const first of [2001, 1, 1001]) order.unused(first, first + 998);
  assert.equal(drain(order, 0), "0.0 1000.0");
  assert.deepEqual(order.hole(), { from: 2000, to: 2001, expired: false });
  assert.equal(drain(order, 1000), "-1 3000.0");
  order.unused(3001, 3999);
  assert.deepEqual([order.hole(), drain(order, 1000)], [null, ""]);
  bring(order, 1000, 4000);
  order.finish(1000, 4001);
  assert.deepEqual([drain(order, 1000), order.done], ["4000.0", true]);
});

import assert from "node:assert/strict";
import { test } from "node:test";

import { Stalls } from "../chooser/stalls.js";

/** Plays frames with these gaps between them, and returns the report. "idle" pauses, and "sleep" stops the page, for 5 s. */
function play(...gaps) {
  const stalls = new Stalls();
  let now = 0;
  stalls.frame(now);
  for (const gap of gaps.flat()) {
    const next = now + (typeof gap === "number" ? gap : 5000);
    if (gap === "idle") stalls.idle();
    for (; gap !== "sleep" && now < next; now += 250) stalls.tick(now);
    stalls.frame(now = next);
  }
  return stalls.take();
}

const steady = (gap, count) => Array(count).fill(gap);

test("a gap of half a second is a stall", () => {
  assert.deepEqual(play(steady(40, 250), 499, steady(40, 50), 500, steady(40, 50), 3000, steady(40, 150)), { watched_ms: 23_999, stalls: 2, stalled_ms: 3500 });
});

test("a pause, a page that sleeps and slow slides are no stalls", () => {
  assert.deepEqual(play(steady(40, 250), "idle", "sleep", steady(40, 250)), { watched_ms: 20_000, stalls: 0, stalled_ms: 0 });
  assert.deepEqual(play(steady(2000, 10)), { watched_ms: 20_000, stalls: 0, stalled_ms: 0 });
});

test("nothing is reported early", () => {
  assert.equal(play(steady(40, 499)), null);
});

test("a still picture is no stall while the relay answers", () => {
  const stalls = new Stalls();
  for (let now = 0; now <= 24_000; now += 100) {
    stalls.tick(now);
    if (now % 8000 < 3000) stalls.frame(now);
    else if (now < 23_000) stalls.alive(now);
  }
  assert.deepEqual(stalls.take(), { watched_ms: 24_000, stalls: 1, stalled_ms: 1100 });
});

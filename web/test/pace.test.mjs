import assert from "node:assert/strict";
import test from "node:test";
import { Pace, Stopwatch } from "../media/pace.js";
import { Quality } from "../media/quality.js";

test("the delay follows what the slowest of 20 frames takes", () => {
  const pace = new Pace();
  for (let i = 0; i < 100; i++) pace.came(i * 33 + (i % 10 === 0 ? 200 : 0), i * 33);
  assert.equal(pace.target(3300), 233);
  assert.equal(pace.position(3300), 3300 - 233);
});

test("a leap in time begins anew", () => {
  const pace = new Pace();
  pace.came(1000, 0);
  pace.came(1033, 33);
  pace.came(1066, 3_600_000);
  assert.equal(pace.position(1066), 3_600_000 - 33);
});

test("sound that takes long to decode is no leap in time", () => {
  const pace = new Pace();
  for (let at = 0; at < 1000; at += 33) {
    pace.came(at, at);
    pace.decoded(at, at - 6000, "sound");
  }
  assert.equal(pace.target(1000), 33);
});

/** Two seconds of the past come within 300 ms, then one frame after the other. @param {Pace} pace */
function join(pace, start, way) {
  for (let i = 0; i < 60; i++) pace.came(start + i * 5, start + 300 - 2000 + i * 33, way);
  const delays = [];
  for (let at = start + 300; at < start + 8000; at += 33) {
    pace.came(at, at, way);
    delays.push(pace.target(at));
  }
  return delays;
}

test("a player that joins in the middle of a group is live at once", () => {
  const pace = new Pace();
  for (const i of [0, 10, 100]) assert.ok(join(new Pace(), i, 1).at(-1) < 120);
  assert.ok(Math.max(...join(pace, 0, 1).slice(10)) < 120);
  assert.ok(Math.max(...join(pace, 8000, 2)) < 120, "another session brings the group again");
});

test("a decoder is measured by one frame at a time", () => {
  const watch = new Stopwatch();
  watch.start(0, 100);
  watch.start(5, 200);
  assert.equal(watch.stop(20, 50), false, "a frame from before");
  assert.equal(watch.stop(30, 100), true);
  assert.equal(watch.takes, 30);
  watch.start(40, 300);
  assert.equal(watch.stop(50, 400), false, "it was lost");
  assert.equal(watch.takes, 28);
});

test("the quality falls when groups are missed, and rises when none is for long", () => {
  const quality = new Quality();
  assert.equal(quality.choose(0, 3), 0);
  quality.missed(1000, 2 ** 50);
  assert.equal(quality.choose(1000, 3), 1);
  assert.equal(quality.choose(9000, 3), 1);
  assert.equal(quality.choose(12_000, 3), 0);
  quality.missed(13_000, 2); // too early
  assert.equal(quality.choose(13_000, 3), 1);
  assert.equal(quality.choose(24_000, 3), 1, "the next try waits for longer");
  quality.fixed = 2;
  assert.equal(quality.choose(24_000, 3), 2);
});

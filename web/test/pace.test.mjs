import assert from "node:assert/strict";
import test from "node:test";
import { Pace, Stopwatch } from "../media/pace.js";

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

/** Plays for 20 s, with frames that arrive at audio(pts) and video(pts), and returns the delay after each 20 ms. */
function delays(pace, audio, video = audio) {
  const next = { audio: 0, video: 0 };
  return Array.from({ length: 1000 }, (_, i) => {
    for (const [kind, arrival] of Object.entries({ audio, video })) {
      for (; arrival(next[kind]) <= i * 20; next[kind] += 40) pace.came(i * 20, next[kind], kind, kind === "audio");
    }
    return pace.target(i * 20);
  });
}

const stall = (length) => (pts) => (pts >= 6000 ? Math.max(pts, 6000 + length) : pts);
const steepest = (list) => Math.max(...list.slice(150).map((delay, i) => delay - list[149 + i]));

test("neither late video nor a line at its limit interrupts the audio", () => {
  for (const list of [delays(new Pace(), stall(0), (pts) => pts + (pts > 5000 ? 900 : 0)), delays(Object.assign(new Pace(), { reserve: 700 }), stall(0))]) {
    assert.ok(steepest(list) < 10 && list.at(-1) > 400, `by ${steepest(list)} to ${list.at(-1)}`);
  }
});

test("late audio is waited for at once, but not that of a hiccup or an outage", () => {
  assert.equal(delays(new Pace(), stall(600))[330], 633);
  for (const length of [300, 2000]) assert.ok(Math.max(...delays(new Pace(), stall(length))) < 100);
});

test("a publisher that sends in bursts has no outages", () => {
  assert.ok(delays(new Pace(), (pts) => Math.ceil(pts / 2000) * 2000).at(-1) > 1800);
});

test("the page's buffer holds throughout", () => {
  assert.deepEqual([...new Set(delays(Object.assign(new Pace(), { buffer: 3000 }), stall(2000)))], [3000]);
});

test("a rendition that catches up from an old key frame does not move the audio", () => {
  for (const age of [1000, 4000, 7000, 30_000]) {
    const pace = Object.assign(new Pace(), { reserve: 700 });
    let position = -Infinity;
    for (let now = 0, video = 40_000 - age; now < 60_000; now += 20) {
      pace.came(now, now, "audio", true);
      if (now < 40_000) pace.came(now, now, "before");
      else for (; video <= Math.min(40_000 - age + 1.05 * (now - 40_000), now); video += 40) pace.came(now, video, "after");
      const step = pace.position(now) - position;
      assert.ok(now < 1000 || Math.abs(step - 20) < 10 && pace.target(now) < 1600, `${age} ms old: moved by ${step} to ${pace.target(now)} at ${now}`);
      position = pace.position(now);
    }
  }
});

test("audio and video follow a clock that goes back", () => {
  const pace = new Pace();
  for (let now = 0; now <= 2000; now += 20) {
    for (const kind of ["video", "audio"]) pace.came(now, now + (now < 2000 ? 60_000 : 0), kind, kind === "audio");
  }
  assert.equal(pace.position(2000), 2000 - 33);
});

import assert from "node:assert/strict";
import { test } from "node:test";

import { BEAT, Playhead } from "../player/playhead.js";
import { MAX_BYTES, MAX_ITEMS, Schedule } from "../player/schedule.js";

const event = (name, time, more) => ({ type: "event", detail: { name }, identity: name, time, ...more });
const message = (name, time, group) => ({ ...event(name, time), type: "message", group });

/** Returns the names of the items that are due, and the reasons of gaps. */
function due(schedule, now) {
  const names = [];
  for (let next; (next = schedule.next(now));) names.push(next.item.detail.name ?? next.item.detail.reason);
  return names.join(" ");
}

function scheduleOf(...items) {
  const schedule = new Schedule();
  for (const item of items) schedule.add(item);
  return schedule;
}

test("items come once, by time and then as they arrived, with the first frame at or after their time", () => {
  const schedule = scheduleOf(event("c", 200), event("a", 100), event("b", 100), event("a", 100));
  assert.deepEqual([null, 0, 99, 99.9999, 199].map((now) => due(schedule, now)), ["", "", "", "a b", ""]);
  schedule.add(event("a", 150));
  schedule.add(event("late", 50));
  assert.deepEqual(schedule.next(233), { item: event("late", 50), late: 183 });
  assert.equal(due(schedule, 233), "c");
});

test("a viewer who joins gets the events that still last, and the last group of messages", () => {
  assert.equal(due(scheduleOf(event("over", 10, { duration: 80 }), event("on", 20, { duration: 90 })), 100), "on");
  const messages = [message("a", 10, 0), message("b", 20, 1), message("c", 30, 1), message("d", 100, 2)];
  assert.equal(due(scheduleOf(...messages), 100), "b c d");
});

test("history that arrives in parts is waited for, and has no holes once it is delivered", () => {
  const schedule = scheduleOf(message("old", 10, 0));
  assert.equal(due(schedule, 100), "");
  schedule.pass(200);
  schedule.add(message("a", 20, 1));
  schedule.pass(200);
  assert.equal(due(schedule, 100), "");
  schedule.pass(100);
  assert.equal(due(schedule, 100), "a");
  for (const item of [message("b", 30, 2), message("c", 40, 3)]) schedule.add(item);
  assert.equal(due(schedule, 100), "b c");
});

test("a seek delivers again, from its position on even if the first frame is late", () => {
  const schedule = scheduleOf(event("a", 100), event("left", 5000));
  assert.equal(due(schedule, 100), "a");
  schedule.seek();
  schedule.begin(50);
  for (const item of [event("before", 40), event("a", 100)]) schedule.add(item);
  assert.equal(due(schedule, 9000), "a");
});

test("at a takeover what was due is delivered, and only true repeats are dropped afterwards", () => {
  const api = { unique: true }, schedule = scheduleOf(event("same", 10), event("reused", 20), event("api", 30, api));
  schedule.add(event("future", 900, api));
  assert.equal(due(schedule, 0), "");
  schedule.cut(100);
  assert.equal(due(schedule, null), "same reused api");
  const again = [event("same", 10), event("reused", 5), event("api", 6, api), event("future", 7, api)];
  for (const item of again) schedule.add(item);
  assert.equal(due(schedule, 1000), "reused future");
});

test("an id names a new event once the earlier one no longer applies", () => {
  for (const unique of [false, true]) {
    const schedule = new Schedule();
    const send = (time, now = time) => {
      schedule.add(event("goal", time, { duration: 5000, unique }));
      return due(schedule, now);
    };
    assert.deepEqual([send(0), send(15_000), send(15_001)], ["goal", "", "goal"]);
    assert.deepEqual([send(0, 15_001), send(15_001), send(90_000)], ["", "", "goal"]);
    schedule.cut(90_000);
    assert.deepEqual([due(schedule, 0), send(60_000), send(60_000)], ["", "goal", ""], "after a takeover");
  }
});

test("the queue is bounded in items and in bytes, and says so once", () => {
  const many = scheduleOf(...Array.from({ length: MAX_ITEMS + 5 }, (_, i) => event(`e${i}`, 100 + i)));
  assert.equal(many.crowded, true);
  assert.equal(due(many, 0), "overflow");
  assert.equal(due(many, 106), "e5 e6");
  const large = scheduleOf(...["a", "b", "c"].map((name) => event(name, 0, { size: MAX_BYTES / 2 })));
  assert.equal(due(large, 0), "overflow b c");
  assert.equal(large.crowded, false);
});

test("an event that is repeated stays known among any number of others", () => {
  const schedule = scheduleOf(event("long", 0));
  assert.equal(due(schedule, 0), "long");
  for (let i = 0; i < 5 * MAX_ITEMS; i++) {
    schedule.add(event(`e${i}`, 0));
    if (i % 100 === 0) schedule.add(event("long", 0));
    assert.equal(due(schedule, 0), `e${i}`);
  }
});

test("a message on another clock is reported, and an event far ahead waits", () => {
  assert.equal(due(scheduleOf(message("unix", 1.8e12, 0)), 5000), "clock");
  const schedule = scheduleOf(event("later", 600_000));
  assert.deepEqual([due(schedule, 0), due(schedule, 600_000)], ["", "later"]);
});

test("the time is that of the frame, until the video has stood still for half a second", () => {
  const playhead = new Playhead(), at = (position, more) => ({ position, limit: Infinity, video: true, ...more });
  assert.equal(playhead.time(at(1000)), null);
  playhead.shown(90_000, 1000);
  assert.equal(playhead.time(at(1000)), null, "a frame from before a seek");
  playhead.shown(990, 1000);
  playhead.beat(at(3000));
  assert.equal(playhead.time(at(3000)), 990, "a page that was busy waits for its next frame");
  for (let i = 0; i <= 500 / BEAT; i++) playhead.beat(at(1010));
  assert.equal(playhead.time(at(1010)), 990, "a pause");
  assert.equal(playhead.time(at(3000)), 3000, "slides");
  assert.equal(playhead.time(at(3000, { limit: 1020 })), 990, "nothing has arrived");
  assert.equal(playhead.time(at(1010, { video: false })), 1010, "audio alone");
  assert.equal(playhead.time(at(null)), null);
  playhead.beat(at(3000));
  assert.equal(playhead.time(at(3000)), 990, "a jump over a gap waits for its frame");
});

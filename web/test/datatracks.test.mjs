import assert from "node:assert/strict";
import { test } from "node:test";

import { EVENT_TYPE } from "../media/records.js";
import { DataTracks } from "../publish/datatracks.js";
import { Packager } from "../publish/packager.js";

const VIDEO = {
  kind: "video", codec: "avc1.42c01e", timescale: 90_000, description: new Uint8Array(8), width: 16, height: 16,
};

/** Puts data tracks on the air. groups has all that is written, by track. */
function onAir(data = new DataTracks()) {
  const groups = {};
  const track = (name) => ({
    group() {
      const group = { frames: [], open: true, close() { group.open = false; } };
      group.write = (timestamp, payload) => group.frames.push([timestamp, new TextDecoder().decode(payload)]);
      (groups[name] ??= []).push(group);
      return group;
    },
  });
  const packager = new Packager({ track }, 0);
  const carrier = {
    mediaTime: 1000,
    addDataTrack: (listed, info) => packager.addDataTrack(listed, info),
    addUnlistedTrack: (name, info) => packager.addUnlistedTrack(name, info),
  };
  data.carrier = carrier;
  packager.begin(VIDEO);
  const pass = (milliseconds) => {
    for (let t = 0; t < milliseconds; t += 250) {
      carrier.mediaTime += 250;
      data.advance();
    }
  };
  return { data, groups, pass, newest: (name) => JSON.parse(groups[name].at(-1).frames[0][1]) };
}

test("tracks are listed in both catalogs, of this broadcast and of the next", () => {
  const data = new DataTracks(), bids = data.messages("bids");
  assert.throws(() => bids.send("early"), { name: "InvalidStateError" });
  const first = onAir(data);
  assert.deepEqual(first.newest("catalog.json").dataTracks, { bids: {} });
  data.events();
  for (const { newest } of [first, onAir(data)]) {
    assert.deepEqual(newest("catalog.json").dataTracks, { bids: {}, events: { eventType: EVENT_TYPE } });
    assert.deepEqual(newest("catalog").tracks.slice(1), [
      { name: "bids", packaging: "data", isLive: true, depends: ["video"] },
      {
        name: "events", packaging: "eventtimeline", isLive: true, depends: ["video"], eventType: EVENT_TYPE,
        mimeType: "application/json",
      },
    ]);
  }
});

test("messages have the video's time, in groups that end after half a second", () => {
  const { data, groups, pass } = onAir(), bids = data.messages("bids"), buffer = new TextEncoder().encode("-b");
  assert.equal(bids.send("a"), 1);
  pass(250);
  bids.send(buffer.subarray(1));
  pass(250);
  assert.equal(groups.bids[0].open, false);
  bids.send("c");
  assert.deepEqual(groups.bids.map(({ frames }) => frames), [[[1e6, "a"], [1.25e6, "b"]], [[1.5e6, "c"]]]);
});

test("the copy of a timeline has the same groups, and each event once", () => {
  const { data, groups, pass } = onAir(), events = data.events();
  events.send({ id: "a", type: "t", duration: 60 });
  pass(3000);
  events.send({ id: "b", type: "t" });
  events.send({ id: "c", type: "t" });
  const ids = (name) => groups[name].map(({ frames }) => frames.map(([, text]) => JSON.parse(text).map(({ data }) => data.id).join("")));
  assert.deepEqual(ids("events"), [["a"], ["a"], ["ab", "c"]]);
  assert.deepEqual(ids("events.once"), [["a"], [""], ["b", "c"]]);
  assert.throws(() => data.messages("events.once"), TypeError);
});

test("each group repeats the events that still apply, and the last says that none does", () => {
  const { data, groups, pass, newest } = onAir(), events = data.events();
  assert.deepEqual(events.send({ id: "a", type: "t", value: "<&>" }), { id: "a", mediaTime: 1 });
  events.send({ id: "b", type: "t", mediaTime: 1.015, duration: 5 });
  events.send({ id: "a", type: "repeated" });
  const a = { m: 1000, data: { id: "a", type: "t", value: "<&>" } };
  const b = { m: 1015, data: { id: "b", type: "t", duration_ms: 5000, value: null } };
  assert.deepEqual(groups.events[0].frames.map(([, text]) => JSON.parse(text)), [[a], [b]]);
  for (const [wait, want] of [[2000, [a, b]], [10_000, [b]], [4000, []]]) {
    pass(wait);
    assert.deepEqual(newest("events"), want);
  }
  pass(10_000);
  assert.equal(groups.events.length, 9);
  assert.ok(groups.events.every(({ open }) => !open));
});

test("an event for a later time is published a second before its frame", () => {
  const { data, groups, pass } = onAir(), events = data.events();
  const answers = () => groups.events.flatMap(({ frames }) => frames).filter(([, text]) => text.includes("answer"));
  events.send({ id: "a", type: "answer", mediaTime: 11 });
  events.send({ type: "question", duration: 60 });
  events.send({ id: "a", type: "answer" });
  pass(8750);
  assert.deepEqual(answers(), []);
  pass(250);
  assert.deepEqual(answers().map(([timestamp]) => timestamp), [10e6]);
});

test("what is invalid or too large is refused, and nothing of it is sent", () => {
  const { data, groups } = onAir(), events = data.events(), bids = data.messages("bids");
  for (const [fields, name] of [
    [{ type: "" }, "TypeError"], [{ id: "x".repeat(65) }, "TypeError"], [{ type: "a\r\n" }, "TypeError"],
    [{ value: () => {} }, "TypeError"], [{ value: "é".repeat(2048) }, "RangeError"], [{ mediaTime: NaN }, "RangeError"],
    [{ mediaTime: -1 }, "RangeError"], [{ mediaTime: 3602 }, "RangeError"],
    [{ duration: 86_401 }, "RangeError"],
  ]) assert.throws(() => events.send({ type: "t", ...fields }), { name }, JSON.stringify(fields));
  assert.throws(() => bids.send({ amount: 1 }), TypeError);
  assert.throws(() => bids.send(new ArrayBuffer(65_537)), RangeError);
  assert.deepEqual([groups.events, groups.bids], [undefined, undefined]);
  for (const name of ["", "video", "audio2", "catalog.json", "events", "events.api", "bids.timeline"]) {
    assert.throws(() => data.messages(name), TypeError, name);
  }
  for (let i = 1; i < 16; i++) data.messages(`t${i}`);
  assert.throws(() => data.messages("one more"), { name: "QuotaExceededError" });
});

test("rates and the events that have not ended are limited", () => {
  const { data, pass, newest } = onAir(), events = data.events(), bids = data.messages("bids");
  const count = (send) => {
    for (let sent = 0; ; sent++) {
      try {
        send();
      } catch (err) {
        assert.equal(err.name, "QuotaExceededError");
        return sent;
      }
    }
  };
  const event = () => events.send({ type: "t" }), bid = () => bids.send("");
  assert.deepEqual([count(event), count(bid)], [50, 500]);
  pass(1000);
  assert.deepEqual([count(event), count(bid)], [10, 100]);
  assert.equal(count(() => {
    pass(250);
    events.send({ type: "t", duration: 3600 });
  }), 512);
  pass(2000);
  assert.equal(newest("events").length, 512);
});

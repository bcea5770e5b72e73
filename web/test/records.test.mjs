import assert from "node:assert/strict";
import { test } from "node:test";

import { EVENT_TYPE, listedTracks, readRecords } from "../media/records.js";

const bytes = (value) => new TextEncoder().encode(JSON.stringify(value));
const read = (value, eventType = "x", wall = 1000) => readRecords(bytes(value), { eventType, sent: 77, wall });

test("a record is placed by media time, by the wall clock, or else where it was sent", () => {
  const items = [{ m: 5 }, { M: 6.5 }, { T: 1007 }, { l: [3, 0] }].map((index) => ({ ...index, data: 1 }));
  assert.deepEqual(read(items).records.map(({ time }) => time), [5, 6.5, 7, 77]);
  assert.equal(read([items[2]], "x", null).records[0].time, 77);
  assert.equal(new Set(read([...items, ...items]).records.map(({ identity }) => identity)).size, 4);
});

test("our events and SCTE-35 are recognised, and their text stays as it is", () => {
  const data = { id: "a", type: "<b>", duration_ms: 9, value: "</script>&" };
  const [own] = read([{ m: 1, data }], EVENT_TYPE).records;
  assert.deepEqual([own.id, own.type, own.duration, own.value], ["a", "<b>", 9, "</script>&"]);
  const [cue] = read([{ m: 1, data: { scte35_payload: "/DA=" } }], "urn:scte:scte35:2022:bin").records;
  assert.deepEqual([cue.type, cue.value], ["scte35", { scte35_payload: "/DA=" }]);
});

test("what is malformed or too large is skipped, and the rest is read", () => {
  const data = { id: "a", type: "t" };
  for (const bad of [
    null, [], { m: 1 }, { data }, { m: 1, t: 1, data }, { m: -1, data }, { m: "1", data }, { l: [1], data },
    ...[{ id: "" }, { type: "a\n" }, { id: "é".repeat(33) }, { duration_ms: -1 }, { run: 1 },
      { value: "x".repeat(8192) }].map((field) => ({ m: 1, data: { ...data, ...field } })),
  ]) {
    const { records, skipped } = read([bad, { m: 2, data }], EVENT_TYPE);
    assert.deepEqual([records.map(({ time }) => time), skipped], [[2], true], JSON.stringify(bad));
  }
  for (const bad of [{}, Array(2049).fill({ m: 1, data })]) assert.deepEqual(read(bad), { records: [], skipped: true });
});

test("no damage to an object makes the reader throw, or return a record without a time", () => {
  const whole = bytes([{ m: 10, data: { id: "a", type: "t", duration_ms: 5, value: [{}] } }, { l: [1, 2], data: 0 }]);
  const alphabet = new TextEncoder().encode('[]{}",:-e0189mtlnul\\ \xff');
  let state = 66, kept = 0;
  const random = (n) => (state = (state * 48_271) % 2_147_483_647) % n;
  for (let round = 0; round < 20_000; round++) {
    const payload = whole.slice();
    for (let i = random(3); i >= 0; i--) payload[random(payload.length)] = alphabet[random(alphabet.length)];
    const { records } = readRecords(payload, { eventType: round % 2 ? EVENT_TYPE : "x", sent: 0, wall: null });
    for (const { time, duration } of records) assert.ok(Number.isFinite(time + duration) && time >= 0, `${round}`);
    kept += records.length;
  }
  assert.ok(kept > 1000);
});

test("a catalog's data tracks are bounded", () => {
  assert.deepEqual(listedTracks({ a: { eventType: "x", timeline: "a.timeline" }, b: { eventType: 1 }, c: 1 }), [
    { name: "a", eventType: "x", recorded: true }, { name: "b", eventType: "", recorded: false },
  ]);
  assert.equal(listedTracks(Object.fromEntries(Array.from({ length: 99 }, (_, i) => [i, {}]))).length, 32);
  assert.deepEqual(listedTracks("abc"), []);
});

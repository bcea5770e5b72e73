import assert from "node:assert/strict";
import test from "node:test";
import { samplesOf, selfContained } from "../media/samples.js";
import { box, fragment } from "./boxes.mjs";

test("a fragment is taken apart", () => {
  const samples = samplesOf({ container: "cmaf", kind: "video", timescale: 90_000 }, fragment(), true);
  assert.deepEqual(samples.map(({ pts, key, data }) => [pts, key, Buffer.from(data).toString()]), [[1_066_667, true, "abc"], [1_000_000, true, "de"]]);
});

test("a fragment that claims four billion samples without content has none", () => {
  const moof = box("moof", box("traf", box("tfhd", 0x020000, 1), box("tfdt", 0, 0), box("trun", 0, -1)));
  const payload = new Uint8Array(Buffer.concat([moof, box("mdat", "abcde")]));
  assert.deepEqual(samplesOf({ container: "cmaf", kind: "video", timescale: 90_000 }, payload, true), []);
});

test("the older container has a time before each sample", () => {
  const rendition = { container: "legacy", kind: "video", timescale: 1e6 };
  const payload = new Uint8Array([0x83, 0x82, 0xeb, 0xf5, 1, 2]);
  assert.deepEqual(samplesOf(rendition, payload, false), [{ pts: 58_911_733, key: false, data: new Uint8Array([1, 2]) }]);
  assert.deepEqual(samplesOf(rendition, payload.subarray(0, 4), false), [], "a mark");
});

test("frames of loc, raw and cts get their times", () => {
  for (const [container, bytes, want] of [
    ["raw", [7], [40_000]], ["cts", [0x40, 80, 7], [120_000]], ["loc", [2, 0x10, 9, 7], [9]], ["loc", [2, 0x06, 9, 7], [9]],
    ["loc", [8, 0x08, 0x43, 0xe8, 1, 1, 0xff, 7, 10, 7], [10_000]], // a timescale, and a property with bytes
    ["raw", [], []], ["cts", [], []], ["cts", [3], []], ["loc", [0, 7], []], ["loc", [2, 0x10], []], ["loc", [4, 0x08, 0, 8, 1, 7], []],
  ]) {
    const rendition = { container, kind: "video" }, payload = selfContained(rendition, { payload: Uint8Array.from(bytes), timestamp: 40 }, 1000);
    assert.deepEqual(samplesOf(rendition, payload, true), want.map((pts) => ({ pts, key: true, data: Uint8Array.of(7) })), `${container} ${bytes}`);
  }
});

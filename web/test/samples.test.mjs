import assert from "node:assert/strict";
import test from "node:test";
import { samplesOf } from "../media/samples.js";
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

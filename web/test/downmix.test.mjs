import assert from "node:assert/strict";
import test from "node:test";
import { downmix } from "../media/downmix.js";

const mix = (...values) => downmix(values.map((v) => Float32Array.of(v))).map(([v]) => Math.round(v * 1000) / 1000);

test("5.1 and quad are mixed as Web Audio says", () => {
  assert.deepEqual(mix(0.1, 0.2, 0.3, 1, 0.4, 0.5), [0.595, 0.766]);
  assert.deepEqual(mix(0.1, 0.2, 0.3, 0.4), [0.2, 0.3]);
});

test("the centre is heard on both sides", () => {
  for (const count of [3, 5, 6, 7, 8]) assert.deepEqual(mix(...Array.from({ length: count }, (_, c) => Number(c === 2))), [0.707, 0.707]);
});

test("mono and stereo stay", () => {
  assert.deepEqual(mix(0.5), [0.5]);
  assert.deepEqual(mix(0.5, 0.25), [0.5, 0.25]);
});

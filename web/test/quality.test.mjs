import assert from "node:assert/strict";
import test from "node:test";
import { Quality } from "../media/quality.js";

test("congestion lowers the quality by one step, and each failed attempt to raise it doubles the wait", () => {
  const quality = new Quality();
  quality.congested(0);
  assert.deepEqual([0, 10_000, 10_001].map((now) => quality.choose(now, 3)), [1, 1, 0]);
  quality.congested(11_000);
  assert.deepEqual([11_000, 31_000, 31_001].map((now) => quality.choose(now, 3)), [1, 1, 0]);
});

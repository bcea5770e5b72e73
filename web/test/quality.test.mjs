import assert from "node:assert/strict";
import test from "node:test";
import { Lag, Quality } from "../media/quality.js";

/** When a subscription is found to fall behind, whose pictures arrive at arrival(pts); undefined: never. */
function congestedAt(arrival) {
  const lag = new Lag();
  for (let pts = 0; pts < 60_000; pts += 40) if (lag.arrived(arrival(pts), pts)) return arrival(pts);
}

test("a link that carries half is noticed within a second", () => {
  const at = congestedAt((pts) => pts + Math.max(0, pts - 25_000));
  assert.ok(at > 25_000 && at < 26_000, `at ${at}`);
});

for (const [name, arrival] of Object.entries({
  "a stall of a second": (pts) => (pts > 5000 && pts < 6000 ? 6000 : pts),
  "catching up after joining": (pts) => Math.max(pts, 2000 + pts / 2),
  "fragments of two seconds": (pts) => Math.ceil(pts / 2000) * 2000,
  "a clock that drifts": (pts) => pts * 1.005,
})) {
  test(`${name} is no congestion`, () => assert.equal(congestedAt(arrival), undefined));
}

test("congestion lowers the quality by one step, and each failed attempt to raise it doubles the wait", () => {
  const quality = new Quality();
  quality.congested(0);
  assert.deepEqual([0, 10_000, 10_001].map((now) => quality.choose(now, 3)), [1, 1, 0]);
  quality.congested(11_000);
  assert.deepEqual([11_000, 31_000, 31_001].map((now) => quality.choose(now, 3)), [1, 1, 0]);
});

import assert from "node:assert/strict";
import test from "node:test";
import { alike, newestOnly, read } from "../media/catalog.js";

const video = (section) => read({ video: { renditions: { v: { codec: "vp8" } }, ...section } }).video[0];

test("a rotation is taken to the nearest quarter turn", () => {
  for (const [rotation, want] of [[undefined, 0], [90, 90], [-90, 270], [450, 90], [178, 180], ["left", 0]]) assert.equal(video({ rotation }).rotation, want);
});

test("a turned picture begins anew", () => {
  assert.ok(alike(video({}), video({ rotation: 0 })));
  assert.ok(!alike(video({}), video({ rotation: 90 })));
  assert.ok(!alike(video({}), video({ flip: true })));
});

test("a catalog that was overtaken is left out, but not that of another publisher", () => {
  const isNewest = newestOnly();
  assert.deepEqual([[0, 1], [30, 0], [100, 2], [5000, 0]].map(([now, sequence]) => isNewest(now, sequence)), [true, false, true, true]);
});

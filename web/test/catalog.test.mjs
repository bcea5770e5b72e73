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

const audio = (renditions, root) => read({ audio: { renditions }, ...root }).audio;
const opus = (fields) => ({ codec: "opus", ...fields });

test("an entry names its track, and another track begins anew", () => {
  const [first] = audio({ a: opus() }), [next] = audio({ a: opus({ version: 4, track: "a.2", lang: "de" }) });
  assert.deepEqual([next.name, next.language, alike(first, next)], ["a.2", "de", false]);
  const remote = audio({ x: opus({ broadcast: "x", track: "a" }), y: opus({ broadcast: "y", track: "a" }) });
  assert.deepEqual(remote.map((r) => [r.name, r.remoteName]), [["x", "a"], ["y", "a"]]);
});

test("what is disabled, has finished or needs a later draft is left out, and the preferred audio is first", (t) => {
  t.mock.method(console, "warn", () => {});
  for (const [renditions, want] of [
    [{ a: opus({ enabled: false }), b: opus({ enabled: true }) }, "b"],
    [{ a: opus({ version: 6 }), b: opus({ version: 5 }) }, "b"],
    [{ a: opus({ version: 5, end: 9000 }), b: opus() }, "b"],
    [{ a: opus({ end: 1000 }), b: opus({ end: 8990 }), c: opus({ end: 432_000, timescale: 48_000 }) }, "bc"],
    [{ a: opus({ autoselect: false, preference: 9 }), b: opus({ preference: -1 }), c: opus(), d: opus({ preference: 1 }) }, "dcba"],
    [Object.fromEntries(["loc", "raw", "cts", "other"].map((kind) => [kind, opus({ container: { kind } })])), "locrawcts"],
  ]) assert.equal(audio(renditions).map((r) => r.name).join(""), want);
  assert.deepEqual(audio({ a: opus() }, { version: 6 }), []);
});

test("the clock of sync counts microseconds unless it says otherwise", () => {
  for (const clock of [{ wall: 5e6 }, { wall: 5000, timescale: 1000 }]) assert.equal(read({ sync: { clock } }).wall, Date.UTC(2020, 0, 1) + 5000);
});

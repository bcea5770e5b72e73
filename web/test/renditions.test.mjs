import assert from "node:assert/strict";
import test from "node:test";
import { read } from "../media/catalog.js";
import { broadcastOf, Renditions } from "../media/renditions.js";

const step = (codedHeight, transcoded) => ({ codec: "avc1", codedHeight, transcoded });
const made = { from: "video", run: "r1" };

function merged() {
  return Object.assign(new Renditions(), {
    source: read({ run: "r1", video: { renditions: { video: step(720) } }, audio: { renditions: { audio: { codec: "opus", language: "de" } } } }),
    transcoded: read({
      video: { renditions: { "144p.a": step(144, made), "360p.a": step(360, made), old: step(240, { ...made, run: "r0" }), other: step(240, { ...made, from: "v2" }), bare: step(240) } },
      audio: { renditions: { "aac.a": { codec: "mp4a.40.2", transcoded: { ...made, from: "audio" } } } },
    }),
  });
}

test("a transcoder adds the steps that are made of this run's tracks", () => {
  assert.deepEqual(merged().list(0, "video").map((r) => `${broadcastOf(r, "cam")} ${r.name}`), ["cam video", "cam/.transcode.hang 360p.a", "cam/.transcode.hang 144p.a"]);
});

test("its fallback only stands in for video that cannot be played", () => {
  const renditions = Object.assign(new Renditions(), {
    source: read({ run: "r1", video: { renditions: { video: { codec: "hvc1", codedHeight: 720, bitrate: 500_000 } } } }),
    transcoded: read({ video: { renditions: { "720p.a": { ...step(720, { ...made, fallback: true }), bitrate: 2_500_000 }, "144p.a": step(144, made) } } }),
  });
  const names = () => renditions.list(0, "video").map((r) => r.name);
  assert.deepEqual(names(), ["video", "144p.a"]);
  renditions.rejected.add("hvc1");
  assert.deepEqual(names(), ["720p.a", "144p.a"]);
});

test("its AAC only stands in for Opus that cannot be played", () => {
  const renditions = merged(), audio = () => renditions.list(0, "audio").map((r) => [r.name, r.track, r.codec, r.language]);
  assert.deepEqual(audio(), [["audio", undefined, "opus", "de"]]);
  renditions.rejected.add("opus");
  assert.deepEqual(audio(), [["audio", "aac.a", "mp4a.40.2", "de"]]);
});

test("a transcoder substitutes for a source only if that cannot be decoded and its own tracks can", () => {
  const renditions = merged();
  assert.equal(renditions.substituted, false);
  renditions.rejected.add("opus");
  assert.equal(renditions.substituted, true);
  renditions.rejected.add("mp4a.40.2");
  assert.equal(renditions.substituted, false);
  renditions.source.video[0].codec = "hvc1";
  renditions.rejected.add("hvc1");
  assert.equal(renditions.substituted, true);
  renditions.transcoded = null;
  assert.equal(renditions.substituted, false);
});

test("a broadcast that fails is left out for longer each time, but not its successor", () => {
  const renditions = merged(), [, failing] = renditions.list(0, "video"), counts = (...times) => times.map((now) => renditions.list(now, "video").length);
  renditions.failed(0, failing);
  assert.deepEqual(counts(3999, 4000), [1, 3]);
  renditions.failed(5000, failing);
  assert.deepEqual(counts(12_999, 13_000), [1, 3]);
  renditions.transcoded = read({ video: { renditions: { "360p.b": step(360, made) } } });
  renditions.failed(14_000, failing);
  assert.deepEqual(counts(14_000), [2]);
});

test("a reference to another broadcast resolves like a URL, and not above the root", () => {
  assert.deepEqual(["", "./c", "c", ".", "../d//e"].map((broadcast) => broadcastOf({ broadcast }, "a/b")), ["a/b", "a/c", "a/c", "a", "d/e"]);
  assert.throws(() => broadcastOf({ broadcast: "../../c" }, "a/b"));
});

import assert from "node:assert/strict";
import test from "node:test";
import { NO_CHOICES, TrackLists } from "../player/tracklists.js";

const video = (height) => ({ name: `${height}p`, width: height * 2, height, codec: "avc1" });
const audio = [{ name: "a", label: "", language: "de" }, { name: "b", label: "Stadium" }];

function setUp() {
  const calls = [], events = [], lists = new TrackLists({ selectRendition: (i) => calls.push(i), selectAudio: (name) => calls.push(name) });
  for (const type of ["addrendition", "removerendition", "change"]) {
    lists.videoRenditions[`on${type}`] = ({ rendition }) => events.push(rendition ? `${type} ${rendition.id}` : type);
  }
  for (const type of ["addtrack", "removetrack", "change"]) {
    lists.audioTracks.addEventListener(type, ({ track }) => events.push(track ? `${type} ${track.id}` : type));
  }
  const update = async (offer) => {
    lists.update({ video: NO_CHOICES, audio: NO_CHOICES, selected: -1, ...offer });
    await null;
    return events.splice(0);
  };
  return { lists, calls, update };
}

test("renditions come and go, and those that stay are the same objects", async () => {
  const { lists: { videoRenditions: list }, update } = setUp();
  assert.deepEqual(await update({ video: { list: [video(360)], now: 0 } }), ["addrendition 360p"]);
  const [first] = list;
  assert.deepEqual({ ...first }, { id: "360p", width: 720, height: 360, bitrate: 0, codec: "avc1" });
  const both = { list: [video(720), video(360)], now: 1 };
  assert.deepEqual(await update({ video: both }), ["addrendition 720p"]);
  assert.deepEqual(await update({ video: structuredClone(both) }), []);
  assert.deepEqual([list.length, list.selectedIndex, list.activeIndex], [2, -1, 1]);
  assert.ok(list[1] === first && list.getRenditionById("360p") === first);
  assert.deepEqual(await update({ video: both, selected: 1 }), ["change"]);
  assert.deepEqual([...list].map((r) => r.selected), [false, true]);
  assert.deepEqual(await update({}), ["removerendition 720p", "removerendition 360p", "change"]);
  assert.deepEqual([list.length, 0 in list, list.getRenditionById("360p")], [0, false, null]);
});

test("a new bitrate does not replace a rendition, which would close an open menu", async () => {
  const { lists: { videoRenditions: list }, update } = setUp();
  await update({ video: { list: [video(360)], now: 0 }, selected: 0 });
  const [first] = list;
  assert.deepEqual(await update({ video: { list: [{ ...video(360), bitrate: 800_000 }], now: 0 }, selected: 0 }), []);
  assert.deepEqual([list[0] === first, first.bitrate, first.selected], [true, 800_000, true]);
  assert.deepEqual(await update({ video: { list: [{ ...video(360), width: 480 }], now: 0 } }), ["removerendition 360p", "addrendition 360p", "change"]);
});

test("renditions that change places are a change", async () => {
  const { update } = setUp(), pair = [video(360), { ...video(360), name: "other" }];
  await update({ video: { list: pair, now: 0 } });
  assert.deepEqual(await update({ video: { list: pair.toReversed(), now: 1 } }), ["change"]);
});

test("a rendition is chosen by its index or its entry, and anything else is automatic", async () => {
  const { lists: { videoRenditions: list }, calls, update } = setUp();
  await update({ video: { list: [video(720), video(360)], now: 0 }, selected: 0 });
  for (const index of [1, "1", -1, 2, 0.5, "length"]) list.selectedIndex = index;
  assert.deepEqual(calls.splice(0), [1, 1, -1, -1, -1, -1]);
  const [best, worst] = list;
  worst.selected = true;
  worst.selected = false;
  best.selected = false;
  await update({});
  worst.selected = true;
  assert.deepEqual(calls, [1, -1]);
});

test("one audio track is enabled", async () => {
  const { lists: { audioTracks: list }, calls, update } = setUp();
  assert.deepEqual(await update({ audio: { list: audio, now: 0 } }), ["addtrack a", "addtrack b", "change"]);
  assert.deepEqual([...list].map((t) => [t.kind, t.label, t.language, t.enabled]), [["main", "Deutsch", "de", true], ["alternative", "Stadium", "", false]]);
  for (const track of list) track.enabled = track.id === "b"; // as media-chrome does
  assert.deepEqual(calls, ["b"]);
  assert.deepEqual(await update({ audio: { list: audio, now: 1 } }), ["change"]);
  assert.equal(list.getTrackById("b").enabled, true);
});

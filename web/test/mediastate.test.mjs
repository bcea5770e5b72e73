import assert from "node:assert/strict";
import test from "node:test";
import { MediaState } from "../player/mediastate.js";

const idle = { state: "connecting", size: [0, 0], seekable: null, position: null, ahead: 0, behindLive: false, complete: false, seeking: false };
const live = { ...idle, state: "live", size: [320, 180], ahead: 0.25 };
const recorded = { ...live, seekable: [0, 60], position: 59.5 };

test("a broadcast begins, stalls and ends with a media element's events", () => {
  const media = new MediaState();
  assert.deepEqual(media.update(0, idle), ["state"]);
  assert.deepEqual([media.readyState, media.duration, media.targetLiveWindow, media.liveEdgeStart], [0, NaN, NaN, NaN]);
  assert.deepEqual(media.update(1000, live),
    ["durationchange", "loadedmetadata", "loadeddata", "canplay", "resize", "targetlivewindowchange", "progress", "state", "playing", "timeupdate"]);
  assert.deepEqual(media.update(3000, live), ["progress", "timeupdate"]);
  assert.deepEqual([media.readyState, media.buffered, media.targetLiveWindow, media.liveEdgeStart], [4, [2, 2.25], 0, 1]);
  assert.deepEqual(media.update(4000, { ...live, state: "buffering", ahead: 0 }), ["progress", "state", "waiting", "stalled"]);
  assert.deepEqual(media.update(4500, { ...live, state: "reconnecting", ahead: 0 }), ["state"]);
  assert.deepEqual(media.update(5000, { ...live, state: "ended", ahead: 0 }), ["state", "ended"]);
  assert.deepEqual([media.readyState, media.buffered], [2, null]);
});

test("a viewer counts as live until a recording plays", () => {
  const media = new MediaState();
  media.update(0, live);
  assert.ok(media.update(250, recorded).includes("targetlivewindowchange"));
  assert.equal(media.targetLiveWindow, Infinity);
  assert.ok(media.liveEdgeStart < 59.5);
  media.seeking = true;
  const rewound = { ...recorded, position: 58, behindLive: true };
  assert.deepEqual(media.update(500, { ...rewound, state: "buffering", seeking: true }), ["progress", "state", "waiting"]);
  assert.deepEqual(media.update(750, { ...rewound, state: "replay" }), ["timeupdate", "seeked", "state", "playing", "timeupdate"]);
  assert.ok(media.liveEdgeStart > 58);
});

test("a recording that has ended is on demand, until the next source", () => {
  const media = new MediaState();
  media.update(0, recorded);
  assert.deepEqual(media.update(250, { ...recorded, complete: true }), ["durationchange", "streamtypechange", "targetlivewindowchange", "timeupdate"]);
  assert.deepEqual([media.streamType, media.duration, media.liveEdgeStart], ["on-demand", 60, NaN]);
  media.reset();
  assert.deepEqual([media.streamType, media.duration, media.buffered, media.played], ["live", NaN, null, false]);
});

test("an error has the code that a video element would give", () => {
  const media = new MediaState();
  assert.deepEqual(media.update(0, { ...idle, state: "forbidden" }), ["state", "error"]);
  assert.equal(media.errorCode, 4);
  media.update(1, live);
  media.update(2, { ...live, state: "expired" });
  assert.equal(media.errorCode, 2);
});

test("media-chrome's spinner stops when a stall turns out to be the end", () => {
  const media = new MediaState(), spins = [];
  let loading = false; // as media-chrome's state mediator derives it
  for (const state of ["live", "buffering", "ended", "buffering", "live", "ended"]) {
    const events = media.update(0, { ...live, state, slotted: true });
    if (events.some((type) => ["waiting", "playing", "emptied"].includes(type))) loading = media.readyState < 3;
    spins.push(loading);
  }
  assert.deepEqual(spins, [false, true, false, true, false, false]);
});

import assert from "node:assert/strict";
import test from "node:test";
import { Buffers } from "../media/buffers.js";

/** A video element that, like Chromium's, reports a frame only if a callback was requested when the frame appeared. */
function videoElement() {
  let requested = null;
  const due = [];
  return {
    requestVideoFrameCallback(callback) { requested = callback; },
    removeAttribute() {},
    load() {},
    present(mediaTime) {
      if (requested) due.push([requested, { mediaTime }]);
      requested = null;
    },
    refresh() {
      for (const [callback, metadata] of due.splice(0)) callback(0, metadata);
    },
  };
}

test("a frame that appears while the page handles the one before is reported", (t) => {
  const video = videoElement(), reported = [];
  const shown = (pts) => {
    reported.push(pts);
    if (pts === 1000) video.present(2);
  };
  const engine = new Buffers({ video, shown, failed: assert.ifError });
  t.after(() => engine.close());

  video.present(1);
  video.refresh();
  video.refresh();
  assert.deepEqual(reported, [1000, 2000]);
});

import assert from "node:assert/strict";
import test from "node:test";
import { AudioClock } from "../publish/audioclock.js";

/** Sends a minute of blocks. arrival gives the time of each by its stamp, in milliseconds. Returns by how much each is behind a
 * video frame that arrives with it. */
function capture(arrival) {
  const clock = new AudioClock(), blocks = [];
  for (let stamp = 20; stamp <= 60_000; stamp += 20) {
    const now = 7e6 + arrival(stamp) * 1000;
    clock.arrived(stamp * 1000, now);
    blocks.push({ stamp, behind: (now - clock.offset - clock.lost) / 1000 - stamp });
  }
  return { clock, worstFrom: (from) => Math.max(...blocks.filter(({ stamp }) => stamp >= from).map(({ behind }) => Math.abs(behind))) };
}

test("audio meets video again after it was suspended", () => {
  assert.ok(capture((stamp) => (stamp > 5000 ? stamp + 3000 : stamp)).worstFrom(5500) < 5);
});

test("audio that runs at less than half speed stays near the video, and meets it afterwards", () => {
  const { worstFrom } = capture((stamp) => stamp + 1.3 * Math.min(stamp, 55_000));
  assert.ok(worstFrom(0) < 500 && worstFrom(56_000) <= 50, `${worstFrom(0)} ms, then ${worstFrom(56_000)} ms`);
});

test("a busy page, large buffers and drift leave no hole in the audio", () => {
  for (const arrival of [(t) => (t > 5000 ? Math.max(t, 8000) : t), (t) => Math.ceil(t / 400) * 400, (t) => t * 1.0009]) {
    assert.equal(capture(arrival).clock.lost, 0);
  }
});

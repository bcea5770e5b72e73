import assert from "node:assert/strict";
import test from "node:test";

// What an AudioWorklet's scope has.
const RATE = 48_000, QUANTUM = 128;
let Speaker;
Object.assign(globalThis, {
  sampleRate: RATE,
  currentTime: 0,
  AudioWorkletProcessor: class { port = { postMessage(data) { this.reported = data; } }; },
  registerProcessor(_, processor) { Speaker = processor; },
});
await import("../media/speaker.js");

/** Milliseconds: a packet, and what the speaker leaves alone plus one quantum. */
const PACKET = 20, CLOSE = 23;

/** Plays six seconds of a steady sound. Returns the milliseconds of silence after the first second, in how many gaps they
 * were, and by how much the speaker is behind what it was told in the end.
 * @param {(pts: number) => number} way how long a packet takes; Infinity: it is lost
 * @param {(now: number) => number} delay how far behind the source the player wants to be */
function play(way, delay) {
  const speaker = new Speaker(), send = (data) => speaker.port.onmessage({ data });
  let silence = 0, gaps = 0, last = 0, told = -Infinity, pts = 0, now = 0;
  for (; now < 6000; now += (1000 * QUANTUM) / RATE) {
    globalThis.currentTime = 1 + now / 1000;
    if (now - told >= 100) send({ aim: ((told = now) - delay(now)) * 1000 });
    for (; way(pts) === Infinity || pts + way(pts) <= now; pts += PACKET) {
      if (way(pts) < Infinity) send({ pts: pts * 1000, rate: RATE, channels: [new Float32Array((RATE * PACKET) / 1000).fill(1)] });
    }
    const out = [new Float32Array(QUANTUM)];
    speaker.process([], [out]);
    for (const sample of out[0]) {
      if (now > 1000 && sample === 0) {
        silence += 1000 / RATE;
        gaps += last;
      }
      last = Math.round(sample);
    }
  }
  const { position, at } = speaker.port.reported;
  return { silence: Math.round(silence), gaps, behind: Math.round((at - 1) * 1000 - delay(now) - position / 1000) };
}

test("sound that comes in time plays without a gap, also while the delay changes", () => {
  for (const delay of [() => 200, (now) => (now < 2000 ? 200 : 280), (now) => (now < 2000 ? 200 : 120)]) {
    const { silence, behind } = play(() => 50, delay);
    assert.equal(silence, 0);
    assert.ok(Math.abs(behind) <= CLOSE, `${behind} ms behind`);
  }
});

test("when the way gets longer and the player waits for it, the sound pauses once", () => {
  for (const more of [60, 150, 250, 290, 500]) {
    const { silence, gaps, behind } = play((pts) => (pts < 2000 ? 20 : 20 + more), (now) => (now < 2050 ? 53 : 53 + more));
    assert.ok(silence <= more + PACKET, `${more} ms more: ${silence} ms of silence`);
    assert.equal(gaps, 1, `${more} ms more`);
    assert.ok(Math.abs(behind) <= CLOSE, `${more} ms more: ${behind} ms behind`);
  }
});

test("what a slow decoder brings a little late is heard", () => {
  const { silence } = play((pts) => (pts < 2000 ? 20 : pts % 400 >= 320 ? Infinity : 140), () => 53);
  assert.ok(silence <= 1000, `${silence} ms of silence, of which 800 were never decoded`);
});

test("sound that is much too late does not hold the player back", () => {
  const { silence, behind } = play((pts) => (pts < 2000 ? 20 : 500), () => 53);
  assert.ok(silence > 3900, `${silence} ms of silence`);
  assert.ok(Math.abs(behind) <= CLOSE, `${behind} ms behind`);
});

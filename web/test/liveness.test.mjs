import assert from "node:assert/strict";
import test from "node:test";
import { Liveness, nextGroup } from "../media/liveness.js";
import { calm } from "./clock.mjs";

/** Returns after how many milliseconds without a byte a rendition counts as stopped; null = not within a minute.
 * moves: when its source begins another group; resumes: from when on the rendition brings bytes again. */
async function stopsAfter({ begun = true, moves = Infinity, resumes = Infinity }) {
  const listeners = [], liveness = new Liveness((signal) => new Promise((resolve) => { listeners.push({ signal, resolve }); }));
  for (let now = 100; now <= 60_000; now += 100) {
    if (now >= resumes) liveness.reset();
    else if (liveness.quiet(100, begun)) return now;
    if (now !== Math.max(moves, 500)) continue;
    listeners[0].resolve(true);
    await calm();
  }
  assert.deepEqual(listeners.map(({ signal }) => signal.aborted), [resumes < Infinity]);
  return null;
}

test("a rendition is as still as its source", async () => {
  assert.equal(await stopsAfter({}), null);
  assert.equal(await stopsAfter({ moves: 5000, resumes: 5500 }), null);
});

test("a rendition has stopped when its source goes on without it", async () => {
  assert.equal(await stopsAfter({ moves: 0 }), 2100);
  assert.equal(await stopsAfter({ moves: 8000 }), 9000);
});

test("a rendition that never begins is given up", async () => {
  assert.equal(await stopsAfter({ begun: false }), 5100);
});

test("only a later group counts, and none is read", async () => {
  for (const [after, groups, start, moved] of [[7, [7], 8, false], [7, [8], 8, true], [-1, [3], -1, false], [-1, [3, 4], -1, true]]) {
    const closed = [], asked = [];
    const subscribe = async (_broadcast, _name, options) => {
      asked.push(options.start);
      return groups.map((sequence) => ({ sequence, close: () => closed.push(sequence) }));
    };
    assert.equal(await nextGroup({ subscribe }, "cam", "video", { after, signal: new AbortController().signal }), moved);
    assert.deepEqual([asked, closed], [[start], groups]);
  }
});

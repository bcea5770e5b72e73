import assert from "node:assert/strict";
import { test } from "node:test";

import { BEAT, Probe } from "../chooser/probe.js";

/** Counts the questions to a relay that answers each, while a frame comes every so often. */
function questions(probe, length, every) {
  let asked = 0;
  for (let now = BEAT; now <= length; now += BEAT) {
    const step = probe.beat();
    assert.notEqual(step, "silent");
    if (step === "ask") {
      asked++;
      probe.answered();
    }
    if (now % every === 0) probe.frame();
  }
  return asked;
}

test("questions are rare where frames are", () => {
  const probe = new Probe(100);
  assert.equal(questions(probe, 60_000, Infinity), 0, "before the first frame");
  probe.frame();
  assert.ok(questions(probe, 60_000, Infinity) <= 16, "the publisher pauses");
  probe.frame();
  assert.equal(questions(probe, 60_000, 1000), 0, "a frame a second");
  probe.idle();
  assert.equal(questions(probe, 60_000, Infinity), 0, "after the end");
});

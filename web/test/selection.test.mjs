import assert from "node:assert/strict";
import test from "node:test";
import { Selection } from "../abr/selection.js";

const step = (name, height) => ({ name, width: (height * 16) / 9, height, bitrate: height * 3000 });
const SOURCE = step("video", 1080), HIGH = step("a.720", 720), MIDDLE = step("a.360", 360), LOW = step("a.180", 180);

/** The name of what plays of each ladder in turn. */
function played(chosen, ladders) {
  const selection = new Selection();
  selection.chosen = chosen;
  return ladders.map((ladder, i) => {
    const { play } = selection.decide(i * 100, { ladder, bytes: 0, partial: true });
    assert.equal(selection.indexIn(ladder), chosen ? play : -1);
    return ladder[play].name;
  });
}

test("the chosen rendition stays when others come and go", () => {
  assert.deepEqual(played(MIDDLE, [[SOURCE, MIDDLE, LOW], [SOURCE, HIGH, MIDDLE, LOW], [MIDDLE, LOW]]), ["a.360", "a.360", "a.360"]);
  const twin = step("twin", 360);
  assert.deepEqual(played(MIDDLE, [[twin, MIDDLE], [MIDDLE, twin]]), ["a.360", "a.360"]);
});

test("the best rendition that is no larger stands in for the chosen one, or else the lowest, until that is back", () => {
  const ladders = [[SOURCE, HIGH], [SOURCE, step("b.720", 720), step("b.360", 360), LOW], [SOURCE, LOW], [SOURCE, HIGH, MIDDLE, LOW]];
  assert.deepEqual(played(MIDDLE, ladders), ["a.720", "b.360", "a.180", "a.360"]);
});

test("without a choice the rule decides", () => {
  assert.deepEqual(played(null, [[SOURCE, LOW]]), ["video"]);
});

import assert from "node:assert/strict";
import { test } from "node:test";
import { costOf } from "../demo/cost.js";

test("a link counts once, whichever end has dialled it", () => {
  const links = [{ from: "b", to: "a", cents: 9 }, { from: "hub", to: "a", cents: 2 }, { from: "hub", to: "b", cents: 3 }, { from: "edge", to: "b" }];
  const route = ["publisher", "a", "hub", "b", "edge"];
  assert.equal(costOf(links, [[...route, "you"], [...route, "viewer"]]), 5);
  assert.equal(costOf(links, [["publisher", "a", "b"], ["you"]]), 9);
  assert.equal(costOf(links, []), 0);
});

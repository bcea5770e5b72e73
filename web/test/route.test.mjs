import assert from "node:assert/strict";
import { test } from "node:test";
import { Pauses, routeTo } from "../demo/route.js";

const relay = (id, from, up = true) => ({ id, from, up });

test("the route is followed back from the viewer's relay", () => {
  const relays = [relay("a", "publisher"), relay("b", "a"), relay("c", "b")];
  assert.deepEqual(routeTo(relays, "c"), ["publisher", "a", "b", "c", "you"]);
  assert.deepEqual(routeTo(relays, ""), ["you"]);
});

test("a route ends at a relay that is down, and in a circle", () => {
  assert.deepEqual(routeTo([relay("a", "publisher", false), relay("b", "a")], "b"), ["b", "you"]);
  assert.deepEqual(routeTo([relay("a", "b"), relay("b", "a")], "b"), ["a", "b", "you"]);
});

test("a pause counts while it lasts, but not before the first picture nor on a hidden page", () => {
  const pauses = new Pauses();
  pauses.take(0, 0);
  pauses.take(5000, 1);
  pauses.take(5040, 2);
  assert.equal(pauses.longest, 40);
  pauses.take(5500, 2);
  assert.equal(pauses.longest, 460);
  pauses.skip();
  pauses.take(9000, 3);
  pauses.take(9040, 4);
  assert.equal(pauses.longest, 460);
});

import assert from "node:assert/strict";
import { test } from "node:test";

test("what package.json exports is there", async () => {
  const client = await import("moqmesh"), { Chooser } = await import("moqmesh/chooser"), { API } = await import("moqmesh/api");
  for (const part of [client.connect, client.join, Chooser, API]) assert.equal(typeof part, "function");
});

test("the elements can be imported on a server", async () => {
  assert.equal(typeof (await import("moqmesh/player")).MoqPlayer, "function");
  assert.equal(typeof (await import("moqmesh/publisher")).MoqPublisher, "function");
});

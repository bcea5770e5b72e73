import assert from "node:assert/strict";
import test from "node:test";
import { Outbox } from "../player/cmcd.js";

/** Has fetch answer with statuses in turn, where 0 is a failure. Returns the numbers of the reports in each request. */
function answer(t, ...statuses) {
  const requests = [];
  t.mock.method(globalThis, "fetch", async (_, { body }) => {
    requests.push([...body.matchAll(/sn=(\d+)/g)].map((match) => match[1]).join());
    const status = statuses.shift();
    if (!status) throw new TypeError("no connection");
    return { status };
  });
  return requests;
}

async function report(outbox, now, target, leaving) {
  outbox.add({ e: "t" });
  await outbox.send(now, target, leaving);
}

test("requests keep their distance, and what has not arrived is sent again", async (t) => {
  const requests = answer(t, 204, 0, 429, 204, 204), outbox = new Outbox(), target = { url: "a", token: "" };
  for (const now of [0, 1000, 6000, 7000, 20_000, 40_000]) await report(outbox, now, target);
  await report(outbox, 40_001, target, true);
  assert.deepEqual(requests, ["0", "1,2", "1,2,3,4", "1,2,3,4,5", "6"]);
});

test("a token that was refused is not used again, and an API without the call is not asked again", async (t) => {
  const requests = answer(t, 401, 404), outbox = new Outbox();
  await report(outbox, 0, { url: "b", token: "old" });
  await report(outbox, 20_000, { url: "b", token: "old" });
  await report(outbox, 40_000, { url: "b", token: "new" });
  await report(new Outbox(), 60_000, { url: "b", token: "new" });
  assert.deepEqual(requests, ["0", "0,1,2"]);
});

test("a long outage keeps the newest reports", async (t) => {
  const requests = answer(t, 204), outbox = new Outbox();
  for (let i = 0; i < 999; i++) outbox.add({ e: "t" });
  await report(outbox, 0, { url: "c", token: "" });
  assert.match(requests[0], /^920,.*,999$/);
});

import assert from "node:assert/strict";
import { test } from "node:test";

import { serveAll } from "../publish/uplinks.js";
import { sources } from "../sources.js";
import { calm } from "./clock.mjs";

test("further relays have the broadcast's path once", () => {
  const also = "https://b.example https://c.example/acc_1?jwt=c\nhttps://d.example/acc_1/cam https://e.example/acc https://b.example/";
  assert.deepEqual(sources("/acc_1/cam", also, "https://a.example/page").map(String), [
    "https://a.example/acc_1/cam", "https://b.example/acc_1/cam", "https://c.example/acc_1/cam?jwt=c", "https://d.example/acc_1/cam", "https://e.example/acc",
  ]);
  assert.throws(() => sources("/cam", "https://:/?jwt=secret", "https://a.example/"), /^Error: Entry 1 of the attribute also is no URL$/);
  assert.throws(() => sources("/cam", "/ ".repeat(16), "https://a.example/"), /at most 15/);
});

test("a publisher is live while any relay has it, and refused when all refuse", async (t) => {
  t.mock.method(console, "warn", () => {});
  const relays = [], told = [];
  const uplink = (connected) => new Promise((_, refuse) => { relays.push({ connected, refuse }); });
  const served = serveAll([uplink, uplink], (kind) => told.push(kind));
  const [a, b] = relays;
  a.connected("");
  b.connected("WebTransport");
  a.connected("WebTransport");
  b.connected("");
  assert.deepEqual(told, ["WebTransport"]);
  a.refuse(new Error("not allowed"));
  await calm();
  b.connected("WebSocket");
  assert.deepEqual(told, ["WebTransport", "", "WebSocket"]);
  b.refuse(new Error("not allowed"));
  await assert.rejects(served, /not allowed/);
});

import assert from "node:assert/strict";
import { test } from "node:test";

import { clock } from "../chooser/clock.js";
import { keepSession } from "../messages/sessions.js";
import { VERSION } from "../transport.js";

const A = "https://a.example/room", B = "https://b.example/room", ATTEMPTS = 40;
const LOST = { closeCode: 0, reason: "" }, refused = (reason) => ({ closeCode: 2, reason });
const jwt = (exp) => `e30.${Buffer.from(JSON.stringify({ exp })).toString("base64url")}.x`;

/** Resolves with the name of what keepSession throws, or with "retries". Each wait between attempts takes 10 s from
 * 1970 on. end says how the session of an attempt ends; null = it fails, as a refused WebSocket does. */
async function outcome(t, urls, token, end) {
  const over = new AbortController();
  let attempts = 0;
  t.mock.method(Date, "now", () => attempts * 10_000);
  t.mock.method(clock, "sleep", () => new Promise(setImmediate));
  globalThis.WebTransport = class {
    protocol = VERSION;
    incomingUnidirectionalStreams = new ReadableStream();
    incomingBidirectionalStreams = new ReadableStream();

    constructor() {
      const info = end(attempts);
      if (++attempts === ATTEMPTS) over.abort();
      if (!info) throw new Error("no answer");
      this.closed = Promise.resolve(info);
      this.ready = Promise.resolve();
    }

    createUnidirectionalStream = async () => new WritableStream();
    createBidirectionalStream = async () => new TransformStream();
    close() {}
  };
  t.after(() => { delete globalThis.WebTransport; });
  const events = { opened() {}, unreachable() {} };
  const kept = keepSession(urls, { name: "alice", webSocket: "", token }, over.signal, events);
  return kept.then(() => "retries", (err) => err.name);
}

const fresh = () => String(Math.random()), once = (info) => (attempt) => (attempt === 0 ? info : null);
const GIVES_UP = "NotAllowedError";

for (const [name, urls, token, end, want] of [
  ["a refused token", [A], undefined, () => refused("token-malformed"), GIVES_UP],
  ["new tokens that are all refused", [A, B], fresh, () => refused("path-not-granted"), GIVES_UP],
  ["new tokens that each expire", [A], fresh, () => refused("expired"), "retries"],
  ["new tokens of which some are refused", [A], fresh, (n) => (n % 3 ? refused("token-expired") : LOST), "retries"],
  ["a token that one relay closes, and no other takes", [A, B], () => "t", once(refused("token-closed")), GIVES_UP],
  ["a URL whose token expires during an outage", [`${A}?jwt=${jwt(60)}`], undefined, once(LOST), GIVES_UP],
  ["a token that outlasts an outage", [A], () => jwt(1000), once(LOST), "retries"],
  ["a token that has expired only by our clock", [A], () => jwt(-1), once(LOST), "retries"],
  ["tokens that are replaced during an outage", [A], () => jwt(Date.now() / 1000 + 30), once(LOST), "retries"],
]) {
  test(`keepSession with ${name}`, async (t) => assert.equal(await outcome(t, urls, token, end), want));
}

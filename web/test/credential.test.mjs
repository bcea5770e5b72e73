import assert from "node:assert/strict";
import { test } from "node:test";

import { insertPath, present, renewIn, withToken } from "../chooser/credential.js";
import { hex, unhex } from "./hex.mjs";

const jwt = (claims) => `e30.${Buffer.from(JSON.stringify(claims)).toString("base64url")}.sig`;

for (const [name, descriptor, want] of [
  ["a fresh token", { token: jwt({ iat: 1000, exp: 1600 }) }, 480_000],
  ["one that is half used", { token: jwt({ iat: 700, exp: 1300 }) }, 240_000],
  ["our clock is an hour behind", { token: jwt({ iat: 4600, exp: 5200 }) }, 480_000],
  ["our clock is an hour ahead", { token: jwt({ iat: -2600, exp: -2000 }) }, 480_000],
  ["only the descriptor tells", { token: "opaque", expires_at: 1100 }, 80_000],
  ["it never expires", { token: jwt({ sub: "ü>?" }) }, Infinity],
  ["no token", {}, Infinity],
]) {
  test(`renewal: ${name}`, () => assert.equal(renewIn(descriptor, 1_000_000), want));
}

test("a token in a URL", () => {
  assert.equal(withToken("https://a.example/tn_x?q=1", "t.o.k"), "https://a.example/tn_x?q=1&jwt=t.o.k");
  assert.equal(withToken("https://a.example/tn_x"), "https://a.example/tn_x");
});

// Setups of moq-lite-05, as the Go codec writes them.
const BARE = "010100", ROLE = "010401030102", PATH = "/a?jwt=t";
const path = "02" + "08" + hex(Buffer.from(PATH));

test("the path goes in front of SETUP's parameters", () => {
  assert.equal(hex(insertPath(unhex(BARE), PATH)), "010b01" + path);
  assert.equal(hex(insertPath(unhex(`${ROLE}ff`), PATH)), `010e02${path}030102ff`);
  assert.equal(insertPath(unhex(ROLE.slice(0, -2)), PATH), null);
  assert.equal(hex(insertPath(unhex("00aabb"), PATH)), "00aabb"); // another stream
});

test("a client's first stream carries the token, however it is cut, and the others do not", async () => {
  const streams = [];
  const transport = {
    async createUnidirectionalStream() {
      const stream = new TransformStream(undefined, { highWaterMark: 1e6 });
      streams.push(new Response(stream.readable).arrayBuffer());
      return stream.writable;
    },
  };
  present(transport, "https://a.example/a", "t");
  for (let i = 0; i < 2; i++) {
    const writer = (await transport.createUnidirectionalStream()).getWriter();
    for (const byte of unhex(ROLE)) await writer.write(new Uint8Array([byte]));
    await writer.close();
  }
  const sent = (await Promise.all(streams)).map((bytes) => hex(new Uint8Array(bytes)));
  assert.deepEqual(sent, [`010e02${path}030102`, ROLE]);
});

test("a short token is renewed with time to spare", () => {
  const waits = [10, 30, 50].map((life) => renewIn({ token: jwt({ iat: 1000, exp: 1000 + life }) }, 1_000_000));
  assert.deepEqual(waits, [5000, 20_000, 40_000]);
});

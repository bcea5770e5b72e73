import assert from "node:assert/strict";
import { test } from "node:test";

import { Refused } from "../api.js";
import { Pass } from "../player/pass.js";

const seat = (token, stream = "st_a") => ({ token, stream, broadcast: "cam", relays: [] });
const answer = (value) => async () => {
  if (typeof value === "number") throw new Refused(value, `status ${value}`);
  return value;
};
const api = (refresh, admit) => ({ refresh: answer(refresh), admit: answer(admit) });

for (const [name, token, stream, answers, want] of [
  ["no token: a public seat", "", "st_a", api(500, seat("public")), "public"],
  ["a token is renewed", "given", "", api(seat("renewed"), 500), "renewed"],
  ["a public stream plays despite a bad token", "given", "st_a", api(401, seat("public")), "public"],
  ["a private stream tells why the token is bad", "given", "st_a", api(410, 404), "status 410"],
  ["an outage takes no second seat", "given", "st_a", api(503, seat("public")), "status 503"],
  ["a token for another stream", "given", "st_b", api(seat("renewed"), 404), "the token is for another stream"],
]) {
  test(name, async () => {
    assert.equal(await new Pass(token).seat(answers, stream).then((d) => d.token, (err) => err.message), want);
  });
}

test("a descriptor is used once, without a call", async () => {
  const pass = new Pass("given", seat("given"));
  assert.equal((await pass.seat(api(500, 500), "")).token, "given");
  assert.equal((await pass.seat(api(seat("renewed"), 500), "")).token, "renewed");
});

test("a token's own right to rewind is not renewed away at the start", async () => {
  const token = `e30.${btoa(JSON.stringify({ get: ["cam", "cam/.rewind"] }))}.sig`;
  assert.equal((await new Pass(token).seat(api(seat("renewed"), 500), "")).token, token);
});

test("a long-lived token is kept until a renewal outlasts it, or the seat is another", () => {
  const token = (exp, sub = "ann") => `e30.${btoa(JSON.stringify({ exp, sub }))}.sig`, pass = new Pass(token(900));
  assert.deepEqual([token(100), token(900), token(901), token(100, "bob")].map((t) => pass.keep(t)), [false, false, true, true]);
  assert.equal(new Pass("").keep(token(100)), false);
});

import assert from "node:assert/strict";
import { test } from "node:test";

import { Tokens } from "../publish/tokens.js";
import { FakeClock } from "./clock.mjs";

/** Runs a publisher's tokens of 10 s against an API, for some seconds. Returns the seconds at which the API was called.
 * answer gets the number of the call and the usual answer. */
async function callsDuring(seconds, answer) {
  const clock = new FakeClock(), tokens = new Tokens(), quit = new AbortController(), calls = [];
  clock.wall = () => 1_000_000 + clock.now();
  const issue = () => {
    const iat = Math.floor(clock.wall() / 1000), exp = iat + 10;
    return { token: `e30.${btoa(JSON.stringify({ iat, exp }))}.sig`, expires_at: exp };
  };
  const began = clock.now(), refresh = async () => answer(calls.push(Math.round((clock.now() - began) / 1000)), issue());
  tokens.set(issue().token);
  const kept = tokens.keepFresh({ refresh }, quit.signal, () => {}, clock);
  for (let t = 0; t < seconds * 4; t++) await clock.pass(250);
  quit.abort();
  await kept;
  return calls;
}

const failure = (status) => Object.assign(new Error("no"), { status });

test("a token is renewed halfway, and again soon after a failure", async () => {
  assert.deepEqual(await callsDuring(12, (n, usual) => (n === 1 ? Promise.reject(failure(503)) : usual)), [5, 6, 11]);
});

test("renewals stop at the end, and when the API refuses", async () => {
  assert.deepEqual(await callsDuring(30, (_, usual) => ({ ...usual, ends_at: usual.expires_at })), [5]);
  assert.deepEqual(await callsDuring(30, () => Promise.reject(failure(410))), [5]);
});

import assert from "node:assert/strict";
import { test } from "node:test";

import { MessageReader } from "../messages/reader.js";
import { calm } from "./clock.mjs";

const MAX_AGE = 30_000;

/** A session whose publisher has written so many messages; null = it has no publisher. It sends group 1 only when that
 * is fetched, if resets says how many fetches it first resets as too old. */
function sessionWith(messages, resets) {
  let lose, end;
  const closed = new Promise((resolve) => { lose = resolve; });
  const ended = new Promise((resolve, reject) => { end = (error) => (error ? reject(error) : resolve()); });
  const group = (sequence) => ({
    sequence,
    close() {},
    async *[Symbol.asyncIterator]() { yield { timestamp: sequence, payload: new Uint8Array(1) }; },
  });
  return {
    closed,
    lose,
    finish: () => end(),
    crash() {
      messages = null;
      end(new Error("reset"));
    },
    async *announced() {
      if (messages !== null) yield { name: "", live: true, publisher: "1" };
      await closed;
    },
    async fetch(broadcast, track, sequence) {
      if (resets-- > 0) throw Object.assign(new Error("expired"), { streamErrorCode: 0x34 });
      return group(sequence);
    },
    async subscribe(broadcast, track, { start }) {
      if (messages === null) throw new Error("unroutable");
      return {
        timescale: 1000,
        close() {},
        async *[Symbol.asyncIterator]() {
          for (let sequence = start; sequence < messages; sequence++) {
            if (sequence !== 1 || resets === undefined) yield group(sequence);
          }
          await ended;
        },
      };
    },
  };
}

/** Starts a reader on mocked timers. expect lets time pass, and demands what the page has learned meanwhile. */
function read(t) {
  let now = 0;
  t.mock.timers.enable({ apis: ["setTimeout"] });
  t.mock.method(performance, "now", () => now);
  const learned = [], onGap = (gap) => learned.push(gap.brokenOff ? "broken off" : gap);
  const reader = new MessageReader("alice", "chat", { maxAge: MAX_AGE, onGap });
  t.after(() => reader.close());
  (async () => {
    for await (const { group } of reader) learned.push(group);
    learned.push("end");
  })();
  const attach = (messages, resets) => {
    const session = sessionWith(messages, resets);
    reader.attach(session);
    return session;
  };
  const expect = async (milliseconds, ...want) => {
    await calm();
    for (const until = now + milliseconds; now < until; await calm()) {
      now += 1000;
      t.mock.timers.tick(1000);
    }
    assert.deepEqual(learned.splice(0), want);
  };
  return { attach, expect };
}

test("a reader is told once of each break that outlasts maxAge", async (t) => {
  const { attach, expect } = read(t), first = attach(2);
  await expect(1000, 0, 1);
  first.lose();
  await expect(1000);
  attach(null);
  await expect(MAX_AGE - 2000);
  await expect(1000, "broken off");
  await expect(2 * MAX_AGE);
  const second = attach(3);
  await expect(1000, 2);
  second.crash();
  await expect(3 * MAX_AGE, "broken off");
});

test("a track can break off before its first message", async (t) => {
  const { attach, expect } = read(t), session = attach(0);
  await expect(1000);
  session.lose();
  await expect(MAX_AGE, "broken off");
});

test("a track that has not begun, resumes in silence or ends has not broken off", async (t) => {
  const { attach, expect } = read(t);
  let session = attach(null);
  await expect(2 * MAX_AGE);
  for (const [messages, ...want] of [[0], [0], [1, 0], [1]]) {
    session.lose();
    await expect(MAX_AGE - 1000);
    session = attach(messages);
    await expect(2 * MAX_AGE, ...want);
  }
  session.finish();
  await expect(2 * MAX_AGE, "end");
});

test("a fetch that is reset as too old is repeated", async (t) => {
  const { attach, expect } = read(t);
  attach(3, 1);
  await expect(2000, 0, 1, 2);
});

test("a message is given up if that happens again", async (t) => {
  const { attach, expect } = read(t);
  attach(3, 2);
  await expect(2000, 0, { groups: 1, newPublisher: false }, 2);
});

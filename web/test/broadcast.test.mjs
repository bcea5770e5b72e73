import assert from "node:assert/strict";
import { test } from "node:test";

import { Broadcast } from "../broadcast.js";
import { Reader, Writer } from "../bytes.js";
import { Session } from "../moq.js";
import { FETCH_NEIGHBOURS, readNeighbours } from "../neighbours.js";
import { calm } from "./clock.mjs";

/** A relay that asks a page for what it publishes. */
class Relay {
  /** Streams that the page opened: a Reader, and how it ended. */
  streams = [];
  #asks;

  constructor() {
    this.closed = new Promise(() => {});
    this.incomingUnidirectionalStreams = new ReadableStream();
    this.incomingBidirectionalStreams = new ReadableStream({ start: (c) => { this.#asks = c; } });
  }

  async createUnidirectionalStream() {
    const bytes = [], stream = { bytes, ended: false, code: 0 };
    this.streams.push(stream);
    return new WritableStream({
      write: (chunk) => { bytes.push(...chunk); },
      close: () => { stream.ended = true; },
      abort: (reason) => { stream.code = reason.streamErrorCode; },
    });
  }

  /** Asks, and returns the answer as it comes. @param {Writer} request */
  ask(request) {
    const answer = new TransformStream(undefined, { highWaterMark: 100 });
    let controller;
    const readable = new ReadableStream({ start: (c) => (controller = c).enqueue(request.done()) });
    this.#asks.enqueue({ readable, writable: answer.writable });
    return { reader: new Reader(answer.readable), more: (w) => controller.enqueue(w.done()), leave: () => controller.close() };
  }

  /** @param {{ id?: number, maxAge?: number, start?: number }} options */
  subscribe(broadcast, track, { id = 7, maxAge = 1000, start = 0 } = {}) {
    return this.ask(new Writer().varint(2).message((m) => m.varint(id).string(broadcast).string(track).u8(1).u8(0).varint(maxAge).varint(start).varint(0)));
  }
}

/** @param {number[]} bytes of a group stream @returns the subscription, the sequence and the frames */
async function groupOf({ bytes }) {
  const r = new Reader(new Blob([new Uint8Array(bytes)]).stream());
  assert.equal(await r.varint(), 0);
  const head = await r.message(), frames = [];
  let at = 0;
  while (await r.more()) frames.push([at += await r.signed(), Buffer.from(await r.take(await r.varint())).toString()]);
  return [head.varint(), head.varint(), frames];
}

function published() {
  const broadcast = new Broadcast("/room//alice/"), track = broadcast.track("data", { timescale: 1000, priority: 9 });
  const relay = new Relay(), session = new Session(relay, { publish: broadcast });
  return { broadcast, track, relay, session, write: (at, text, group = track.groups.at(-1)) => group.write(at, Buffer.from(text)) };
}

test("a session that publishes says so, and who it is", async () => {
  const { broadcast, relay, session } = published();
  await session.setup();
  const r = new Reader(new Blob([new Uint8Array(relay.streams[0].bytes)]).stream());
  assert.equal(await r.varint(), 1);
  const m = await r.message();
  assert.deepEqual([m.varint(), m.varint(), [...m.bytes()], m.varint()], [3, 3, [1], 5]);
  m.bytes();
  assert.deepEqual([m.varint(), [...m.bytes()]], [0x6d6d00, [0x40, 128]]);
  m.end();
  assert.ok(broadcast.hop > 0);
});

test("it is announced below the prefix that the relay asks for, until it ends", async () => {
  const { broadcast, relay } = published();
  const ask = (prefix) => relay.ask(new Writer().varint(1).message((m) => m.string(prefix).varint(0))).reader;
  const other = await ask("roo").message();
  assert.deepEqual([other.varint(), other.varint()], [broadcast.hop, 0]);
  const reader = ask("room"), ok = await reader.message();
  assert.deepEqual([ok.varint(), ok.varint()], [broadcast.hop, 1]);
  const said = await reader.message();
  assert.deepEqual([said.u8(), said.string(), said.varint()], [1, "alice", 0]);
  broadcast.close();
  const last = await reader.message();
  assert.deepEqual([last.u8(), last.string()], [0, "alice"]);
  assert.equal(await reader.more(), false);
});

test("a subscriber gets the newest group, and those that follow", async () => {
  const { track, relay, write, broadcast } = published();
  track.group().write(0, Buffer.from("old"));
  track.group();
  write(1000, "a");
  const info = await relay.ask(new Writer().varint(6).message((m) => m.string("room/alice").string("data"))).reader.message();
  assert.deepEqual([info.u8(), info.u8(), info.varint(), info.varint()], [9, 0, 30_000, 1000]);
  const { reader } = relay.subscribe("room/alice", "data");
  assert.equal(await reader.varint(), 0); // START
  assert.equal((await reader.message()).varint(), 1);
  write(990, "b");
  track.group();
  write(2000, "c");
  broadcast.close();
  assert.equal(await reader.varint(), 1); // END
  assert.equal((await reader.message()).varint(), 3);
  assert.equal(await reader.more(), false);
  assert.deepEqual(await Promise.all(relay.streams.map(groupOf)), [[7, 1, [[1000, "a"], [990, "b"]]], [7, 2, [[2000, "c"]]]]);
  assert.deepEqual(relay.streams.map((s) => s.ended), [true, true]);
});

test("who comes back gets the group before, if it asks for that", async () => {
  const { track, relay, write } = published();
  for (let i = 0; i < 4; i++) {
    track.group();
    write(i, String(i));
  }
  relay.subscribe("room/alice", "data", { start: 1 + 2 });
  await calm();
  assert.deepEqual((await Promise.all(relay.streams.map(groupOf))).map(([, sequence]) => sequence), [2, 3]);
});

test("unused numbers are declared from the start that the relay asks for", async () => {
  const { track, relay, broadcast } = published(), high = 2 ** 52;
  for (const number of [0, 100, 101, high]) track.group(number, { skip: true }).write(0, Buffer.from("x"));
  const { reader } = relay.subscribe("room/alice", "data", { start: 1 + 50 }), answers = [];
  await calm();
  const closed = broadcast.close();
  while (await reader.more()) {
    const answer = [await reader.varint()];
    for (const m = await reader.message(); m.left > 0;) answer.push(m.varint());
    answers.push(answer);
  }
  assert.deepEqual(answers, [[0, 50], [2, 50, 99, 268], [2, 102, high - 1, 268], [1, high + 1]]);
  await closed;
});

test("a burst arrives whole, though streams are refused at times", async () => {
  const { track, relay, broadcast } = published(), open = relay.createUnidirectionalStream.bind(relay);
  let attempts = 0;
  relay.createUnidirectionalStream = () => (++attempts % 50 === 0 ? Promise.reject(new Error("no credit")) : open());
  const { reader } = relay.subscribe("room/alice", "data");
  await calm();
  for (let i = 0; i < 200; i++) track.write(String(i), 0);
  broadcast.close();
  while (await reader.more()) await reader.take(1);
  const groups = (await Promise.all(relay.streams.map(groupOf))).sort((a, b) => a[1] - b[1]);
  assert.deepEqual(groups, Array.from({ length: 200 }, (_, i) => [7, i, [[0, String(i)]]]));
  assert.throws(() => track.write("late"), /closed/);
});

test("a track keeps its groups for maxAge, within maxBytes", (t) => {
  let now = 0;
  t.mock.method(performance, "now", () => now);
  for (const [info, oldest] of [[{ maxAge: 1000 }, 9], [{ maxBytes: 55_000 }, 14], [{ maxBytes: 0 }, 18]]) {
    const track = new Broadcast("a").track("data", info);
    for (let i = 0; i < 20; i++, now += 100) track.write(new Uint8Array(10_000));
    assert.deepEqual([track.groups[0].sequence, track.groups.length], [oldest, 20 - oldest]);
  }
});

test("a group that does not get through is given up when it is too old", async () => {
  const { track, relay, write } = published(), open = relay.createUnidirectionalStream;
  let code = 0;
  relay.createUnidirectionalStream = async () => {
    relay.createUnidirectionalStream = open;
    return new WritableStream({ start: (c) => c.signal.addEventListener("abort", () => { code = c.signal.reason.streamErrorCode; }), write: () => new Promise(() => {}) });
  };
  track.group();
  write(0, "stuck");
  relay.subscribe("room/alice", "data", { maxAge: 500 });
  await calm();
  track.group();
  write(1000, "a");
  write(1499, "b");
  await calm();
  assert.equal(code, 0);
  write(1500, "c");
  await calm();
  assert.equal(code, 0x34);
});

test("a relay that leaves gets no more", async () => {
  const { track, relay, write } = published();
  track.group();
  write(0, "a");
  const { reader, leave } = relay.subscribe("room/alice", "data");
  await calm();
  leave();
  await calm();
  write(1, "b");
  await calm();
  assert.equal(relay.streams[0].code, 1);
  await reader.varint();
  await reader.message();
  assert.equal(await reader.more(), false);
});

test("what is not there is refused", async () => {
  const { relay } = published();
  for (const [broadcast, track] of [["room/alice", "other"], ["room/bob", "data"], ["room", "alice"]]) {
    await assert.rejects(relay.subscribe(broadcast, track).reader.more());
  }
  await assert.rejects(relay.ask(new Writer().varint(3).message((m) => m.string("room/alice").string("data").u8(0).varint(5))).reader.more());
  await assert.rejects(relay.ask(new Writer().varint(4)).reader.more());
  await assert.rejects(relay.ask(new Writer().varint(2).message((m) => m.varint(1))).reader.more()); // cut short
});

test("the end of a request is read, so that the relay gets its stream back", async () => {
  const { track, broadcast, relay } = published();
  track.write("a");
  for (const type of [3, 6]) { // FETCH, TRACK
    const chunks = [new Writer().message((m) => m.string("room/alice").string("data").u8(0).varint(0)).done()];
    let ended = false;
    const pull = (c) => ((ended = chunks.length === 0) ? c.close() : c.enqueue(chunks.shift()));
    await broadcast.serve(type, new Reader(new ReadableStream({ pull }, { highWaterMark: 0 })), new WritableStream(), relay);
    await calm();
    assert.equal(ended, true);
  }
});

test("a message can be any kind of bytes, and one that cannot be sent throws", () => {
  const { track } = published(), bytes = new Uint8Array([1, 2, 3, 4]);
  for (const payload of [bytes.buffer, new DataView(bytes.buffer, 1, 2), new Uint16Array(bytes.buffer, 2)]) {
    track.write(payload);
  }
  const sent = track.groups.map(({ frames }) => frames[0].payload);
  assert.deepEqual(sent, [bytes, bytes.slice(1, 3), bytes.slice(2)]);
  for (const payload of [{ bid: 1 }, 7, undefined, [1]]) assert.throws(() => track.write(payload), TypeError);
  for (const timestamp of [1.5, NaN, -1]) assert.throws(() => track.write("a", timestamp), RangeError);
  assert.throws(() => track.write(new Uint8Array((32 << 20) + 1)), RangeError);
  assert.equal(track.next, 3, "readers would wait for a group that was begun");
});

test("a group can be fetched", async () => {
  const { track, relay, write } = published();
  track.group();
  write(5, "a");
  track.group();
  const { reader } = relay.ask(new Writer().varint(3).message((m) => m.string("room/alice").string("data").u8(0).varint(0)));
  assert.deepEqual([await reader.signed(), await reader.varint(), (await reader.take(1))[0]], [5, 1, 97]);
  assert.equal(await reader.more(), false);
});

test("a fetch can ask for the unused numbers around its group", async () => {
  const { track, relay, write } = published();
  for (const number of [0, 10, 11, 30]) write(number, "a", track.group(number, { skip: true }));
  for (const [number, unused] of [[10, false], [5, true]]) {
    const { reader } = relay.ask(new Writer().varint(FETCH_NEIGHBOURS).message((m) => m.string("room/alice").string("data").u8(0).varint(number)));
    const runs = [];
    assert.equal(await readNeighbours(reader, number, (first, last) => runs.push([first, last])), unused);
    assert.deepEqual(runs, [[1, 9], [12, 29]]);
    assert.equal(await reader.more(), !unused);
  }
});

/** Closes a broadcast that has skipped a group for its relay, and lets a second pass. */
async function closedAfterASkip(t) {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const { broadcast, track, relay, write } = published(), state = { closed: false };
  write(0, "sent", track.group());
  const { reader, leave } = relay.subscribe("room/alice", "data", { maxAge: 200 });
  await calm();
  for (const at of [1000, 2000, 3000]) write(at, "burst", track.group());
  broadcast.close().then(() => { state.closed = true; });
  while (await reader.more()) await reader.take(1);
  const pass = async (milliseconds) => {
    await calm();
    t.mock.timers.tick(milliseconds);
    await calm();
  };
  await pass(1000);
  assert.equal(relay.streams.length, 3);
  return { state, leave, pass };
}

test("after a skipped group, the end waits until the relay has stopped waiting for it", async (t) => {
  const { state, leave, pass } = await closedAfterASkip(t);
  await pass(2000);
  assert.equal(state.closed, false);
  leave();
  await pass(0);
  assert.equal(state.closed, true);
});

test("a relay that never confirms the end holds it up for five seconds", async (t) => {
  const { state, pass } = await closedAfterASkip(t);
  await pass(3999);
  assert.equal(state.closed, false);
  await pass(1);
  assert.equal(state.closed, true);
});

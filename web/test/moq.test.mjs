import assert from "node:assert/strict";
import { test } from "node:test";

import { Reader, Writer } from "../bytes.js";
import { Session } from "../moq.js";
import { calm } from "./clock.mjs";
import { hex, unhex } from "./hex.mjs";

/** A transport whose other end the test holds. */
class FakeTransport {
  /** Streams that the client opened: what it writes, and a writer to answer. */
  requests = [];
  #groups;
  #asks;

  constructor() {
    this.closed = new Promise(() => {});
    this.incomingUnidirectionalStreams = new ReadableStream({ start: (c) => { this.#groups = c; } });
    this.incomingBidirectionalStreams = new ReadableStream({ start: (c) => { this.#asks = c; } });
  }

  async createBidirectionalStream() {
    const there = new TransformStream(undefined, { highWaterMark: 1e6 }), back = new TransformStream(undefined, { highWaterMark: 1e6 });
    this.requests.push({ reader: there.readable.getReader(), writer: back.writable.getWriter() });
    return { readable: back.readable, writable: there.writable };
  }

  async createUnidirectionalStream() {
    return (await this.createBidirectionalStream()).writable;
  }

  /** Sends a stream of groups to the client. */
  group(text) {
    this.#groups.enqueue(new Blob([unhex(text)]).stream());
  }

  /** Sends a stream of these chunks. */
  stream(...chunks) {
    this.#groups.enqueue(ReadableStream.from(chunks));
  }

  /** Sends the beginning of a group. */
  open(text) {
    this.#groups.enqueue(new ReadableStream({ start: (c) => c.enqueue(unhex(text)) }));
  }

  /** Sends a request to the client, and returns what it answers. */
  ask(text) {
    const answer = new TransformStream(undefined, { highWaterMark: 1e6 });
    const readable = new ReadableStream({ start: (c) => c.enqueue(unhex(text)) });
    this.#asks.enqueue({ readable, writable: answer.writable });
    return new Reader(answer.readable);
  }

  end() {
    this.#groups.close();
    this.#asks.close();
  }

  /** The next request: its bytes, once it is there. */
  async request() {
    while (this.requests.length === 0) await new Promise((done) => { setImmediate(done); });
    const { reader, writer } = this.requests.shift();
    return { text: hex((await reader.read()).value), reader, answer: (text) => writer.write(unhex(text)), end: () => writer.close(), reset: (err) => writer.abort(err) };
  }
}

/** Subscribes to room/alice video as subscription 0. */
async function subscribed() {
  const transport = new FakeTransport();
  const session = new Session(transport);
  const subscribing = session.subscribe("room/alice", "video", { priority: 5, maxAge: 1000 });
  const info = await transport.request();
  assert.equal(info.text, "06110a726f6f6d2f616c69636505766964656f"); // TRACK
  info.answer("067f00538843e8");
  const subscription = await transport.request();
  assert.equal(subscription.text, "0218000a726f6f6d2f616c69636505766964656f050043e80000"); // SUBSCRIBE
  return { transport, track: await subscribing, subscription };
}

test("setup says that we only read, and names a hop", async () => {
  const transport = new FakeTransport();
  const done = new Session(transport).setup();
  const r = new Reader(new Blob([unhex((await transport.request()).text)]).stream());
  assert.equal(await r.varint(), 1); // a SETUP stream
  const m = await r.message();
  assert.deepEqual([m.varint(), m.varint(), hex(m.bytes()), m.varint()], [2, 3, "02", 5]);
  m.bytes();
  m.end();
  assert.equal(await r.more(), false);
  await done;
});

test("groups and their frames", async () => {
  const { transport, track, subscription } = await subscribed();
  assert.equal(track.timescale, 1000);
  subscription.answer("000100"); // START 0
  transport.group("00020000" + "47d0026b30" + "4042026430"); // group 0: k0 at 1000, d0 at 1033
  transport.group("00020001" + "47d000"); // group 1: an empty frame at 1000
  subscription.answer("010102"); // END 2
  const got = [];
  for await (const group of track) {
    for await (const { timestamp, payload } of group) got.push([group.sequence, timestamp, Buffer.from(payload).toString()]);
    if (group.sequence === 1) subscription.end();
  }
  assert.deepEqual(got, [[0, 1000, "k0"], [0, 1033, "d0"], [1, 1000, ""]]);
});

test("our relay's drops are unused numbers, and those of another are not", async () => {
  for (const [setup, want] of [["010701806d6d000103", [[1, 8]]], ["010100", []]]) {
    const transport = new FakeTransport(), unused = [];
    const subscribing = new Session(transport).subscribe("cam", "video", { maxAge: 10, onUnused: (...range) => unused.push(range) });
    transport.group(setup);
    (await transport.request()).answer("067f00538843e8");
    const subscription = await transport.request(), track = await subscribing;
    await calm();
    subscription.answer("000100" + "0203010800" + "01010a"); // START 0, DROP 1 to 8, END 10
    subscription.end();
    for await (const group of track) group.close();
    assert.deepEqual(unused, want);
  }
});

test("to leave the loop is to unsubscribe", async () => {
  const { transport, track, subscription } = await subscribed();
  transport.group("00020000");
  for await (const group of track) {
    group.close();
    break;
  }
  assert.equal((await subscription.reader.read()).done, true);
});

/** Reads the sequences of a track's groups, and their frames. */
async function sequencesOf(track, got = []) {
  for await (const group of track) for await (const _ of group) got.push(group.sequence);
  return got;
}

test("a slow page loses only the groups that are older than maxAge", async (t) => {
  let now = 0;
  t.mock.method(performance, "now", () => now);
  const { transport, track, subscription } = await subscribed();
  for (let sequence = 0; sequence < 60; sequence++) {
    transport.group(groupOf(sequence, [now]));
    await calm();
    now += 20;
  }
  subscription.answer("000100" + "01013c").then(subscription.end); // START 0, END 60
  assert.deepEqual(await sequencesOf(track), Array.from({ length: 50 }, (_, i) => 10 + i));
  assert.equal(track.dropped, 10);
});

test("a slow page loses the oldest groups beyond 16 MiB", async (t) => {
  t.mock.method(performance, "now", () => 0);
  const { transport, track, subscription } = await subscribed();
  for (let sequence = 0; sequence < 20; sequence++) {
    transport.stream(unhex(groupOf(sequence, []) + "0080100000"), new Uint8Array(1 << 20));
    await calm();
  }
  subscription.answer("000100" + "010114").then(subscription.end);
  assert.deepEqual(await sequencesOf(track), Array.from({ length: 15 }, (_, i) => 5 + i));
  assert.equal(track.dropped, 5);
});

test("a group that was read whole is not too old, however long the page then takes", async (t) => {
  let now = 0;
  t.mock.method(performance, "now", () => now);
  const { transport, track } = await subscribed();
  transport.group(groupOf(0, [0]));
  for await (const _ of (await track[Symbol.asyncIterator]().next()).value) {
    transport.group(groupOf(1, [0]));
    await calm();
    now += 5000;
  }
});

test("groups that arrive after the end of the track are read", async () => {
  const { transport, track, subscription } = await subscribed();
  const reading = sequencesOf(track);
  await subscription.answer("000100" + "010102").then(subscription.end);
  await calm();
  transport.group(groupOf(0, [0]));
  transport.group(groupOf(1, [0]));
  assert.deepEqual(await reading, [0, 1]);
});

/** A group of the subscription 0, as the relay sends it, whose frames have these timestamps in milliseconds. */
function groupOf(sequence, timestamps) {
  const w = new Writer().varint(0).message((m) => m.varint(0).varint(sequence));
  let last = 0;
  for (const at of timestamps) {
    w.varint(2 * (at - last)).varint(0); // zigzag, no payload
    last = at;
  }
  return hex(w.done());
}

test("a page that takes half of the frames a second stays within the age asked for", async (t) => {
  const { transport, track } = await subscribed();
  let now = 0, sent = 0, behind = 0, shown = 0, given = 0;
  t.mock.method(performance, "now", () => now);
  /** Time passes, in which the relay sends a group of 25 frames each second. */
  const pass = async (milliseconds) => {
    for (now += milliseconds; sent * 1000 <= now; sent++) {
      transport.group(groupOf(sent, Array.from({ length: 25 }, (_, i) => sent * 1000 + i * 40)));
      await calm();
    }
  };
  await pass(0);
  for await (const group of track) {
    try {
      for await (const { timestamp } of group) {
        behind = Math.max(behind, now - timestamp);
        shown++;
        await pass(77);
      }
    } catch (err) {
      assert.match(err.message, /too old/);
      given++;
    }
    if (now > 60_000) break;
  }
  assert.ok(behind < 2000, `${behind} ms behind`); // the age, and the length of a group
  assert.ok(shown > 700 && given > 10, `${shown} frames shown, ${given} groups given up`);
});

test("a group that never ends holds nobody up once newer ones have come", async (t) => {
  const { transport, track } = await subscribed();
  let now = 0;
  t.mock.method(performance, "now", () => now);
  transport.open("00020000" + "47d000"); // one frame, and then silence
  const groups = track[Symbol.asyncIterator]();
  const frames = (await groups.next()).value[Symbol.asyncIterator]();
  await frames.next();
  const stuck = assert.rejects(frames.next(), /too old/);
  for (const sequence of [1, 2, 3]) {
    transport.group(groupOf(sequence, [now]));
    await calm();
    now += 600;
  }
  await stuck;
  assert.equal((await groups.next()).value.sequence, 2);
  assert.equal(track.dropped, 1);
});

test("a track that breaks off throws, after the groups that have arrived", async () => {
  for (const breakOff of [(s) => s.transport.end(), (s) => s.subscription.reset(new Error("reset")), (s) => s.subscription.end()]) {
    const subscriber = await subscribed(), got = [];
    subscriber.transport.group(groupOf(0, [0]));
    await calm();
    breakOff(subscriber);
    await assert.rejects(sequencesOf(subscriber.track, got), { name: "BrokenTrackError" });
    assert.deepEqual(got, [0]);
  }
});

test("a group number that JavaScript would round is refused", async () => {
  const { transport, track } = await subscribed(), got = [];
  transport.group(groupOf(Number.MAX_SAFE_INTEGER, [0]));
  await calm();
  transport.group(groupOf(2n ** 53n, [0]));
  await assert.rejects(sequencesOf(track, got), { name: "NotSupportedError", message: /2\^53/ });
  assert.deepEqual(got, [Number.MAX_SAFE_INTEGER]);
});

test("a track that is not there", async () => {
  const transport = new FakeTransport();
  const subscribing = new Session(transport).subscribe("room", "video");
  (await transport.request()).end();
  await assert.rejects(subscribing, /no track "video" of "room": .*too early/);
});

test("the track's info and the subscription are asked for together, from a given group", async () => {
  const transport = new FakeTransport();
  const subscribing = new Session(transport).subscribe("a", "v", { start: 7 });
  const info = await transport.request(), subscription = await transport.request();
  assert.equal(subscription.text, "020b0001610176800043e80800");
  transport.group("00020007" + "47d000"); // before the info
  await calm();
  info.answer("067f00538843e8");
  const track = await subscribing;
  assert.equal(track.timescale, 1000);
  assert.equal((await track[Symbol.asyncIterator]().next()).value.sequence, 7);
});

test("the subscription to a track without info is withdrawn", async () => {
  const transport = new FakeTransport();
  const subscribing = new Session(transport).subscribe("a", "v");
  const info = await transport.request(), subscription = await transport.request();
  info.end();
  await assert.rejects(subscribing);
  assert.equal((await subscription.reader.read()).done, true);
});

test("announcements name their publishers on request, however large the id", async () => {
  const transport = new FakeTransport();
  const announced = new Session(transport).announced("", { publishers: true });
  const first = announced.next(), request = await transport.request();
  request.answer("020701" + "0c010002ffffffffffffffff07" + "03010000");
  assert.equal((await first).value.publisher, String(2n ** 62n - 1n));
  assert.equal((await announced.next()).value.publisher, "");
});

test("a ping ends with the relay's first answer", async () => {
  const transport = new FakeTransport();
  let answered = false;
  new Session(transport).ping("room").then(() => { answered = true; });
  const request = await transport.request();
  await calm();
  assert.equal(answered, false);
  request.answer("020700");
  assert.equal((await request.reader.read()).done, true);
  await calm();
  assert.equal(answered, true);
});

test("a frame that claims too much", async () => {
  const { transport, track } = await subscribed();
  transport.group("00020000" + "00bfffffff");
  const { value: group } = await track[Symbol.asyncIterator]().next();
  await assert.rejects(group[Symbol.asyncIterator]().next(), /frame of/);
});

test("announcements", async () => {
  const transport = new FakeTransport();
  const announced = new Session(transport).announced("room");
  const first = announced.next();
  const request = await transport.request();
  assert.equal(request.text, "010604726f6f6d00"); // ANNOUNCE_REQUEST, no hop left out
  request.answer("020701"); // OK
  request.answer("0b0105616c6963650207412c"); // active, two hops
  assert.deepEqual((await first).value, { live: true, name: "alice" });
  request.answer("080005616c69636500");
  assert.deepEqual((await announced.next()).value, { live: false, name: "alice" });
  await announced.return();
  assert.equal((await request.reader.read()).done, true);
});

test("a relay that leaves", async () => {
  const transport = new FakeTransport();
  const session = new Session(transport);
  transport.ask("04"); // a PROBE, which is none of ours
  transport.ask("05131268747470733a2f2f622e6578616d706c652f");
  assert.equal(await session.goingAway, "https://b.example/");
});

test("a relay that asks for announcements gets none, and is not refused", async () => {
  const transport = new FakeTransport();
  new Session(transport);
  const answer = transport.ask("010100");
  const ok = await answer.message();
  assert.ok(ok.varint() > 0);
  assert.equal(ok.varint(), 0);
  ok.end();
  const ended = await Promise.race([answer.more(), new Promise((later) => { setImmediate(later, "open"); })]);
  assert.equal(ended, "open");
});

test("a group is fetched", async () => {
  const transport = new FakeTransport(), fetching = new Session(transport).fetch("a", "v", 7, { priority: 5 });
  const request = await transport.request();
  assert.equal(request.text, "0306016101760507"); // FETCH
  request.answer("0402aabb").then(request.end);
  const frames = [];
  for await (const { timestamp, payload } of await fetching) frames.push([timestamp, hex(payload)]);
  assert.deepEqual(frames, [[2, "aabb"]]);
  assert.equal((await request.reader.read()).done, true);
});

test("a fetch tells a group that does not exist from other failures", async () => {
  for (const [streamErrorCode, name] of [[0x33, "NotFoundError"], [0, "Error"]]) {
    const transport = new FakeTransport(), fetching = new Session(transport).fetch("a", "v", 7);
    (await transport.request()).reset(Object.assign(new Error("reset"), { streamErrorCode }));
    await assert.rejects(fetching, { name });
  }
});

test("a fetch that is cancelled does not look complete", async () => {
  for (const begun of [false, true]) {
    const transport = new FakeTransport(), over = new AbortController();
    const reading = (async () => { for await (const _ of await new Session(transport).fetch("a", "v", 7, { signal: over.signal })); })();
    const request = await transport.request();
    if (begun) request.answer("0402aabb");
    await calm();
    over.abort();
    await assert.rejects(reading);
    assert.equal((await request.reader.read()).done, true);
  }
});

const RENEWING_SETUP = "010a02050103806d6d010101";

test("a token is presented where the relay offers that", async () => {
  const transport = new FakeTransport(), session = new Session(transport);
  const accepted = session.renew("t");
  transport.group(RENEWING_SETUP);
  const request = await transport.request();
  assert.equal(request.text, "6d71020174");
  request.answer("0500800f4240");
  assert.equal(await accepted, 1_000_000);

  const refused = session.renew("t");
  (await transport.request()).answer(`0604${hex(Buffer.from("a: b"))}00`);
  await assert.rejects(refused, { name: "NotAllowedError", code: "a" });
});

test("a relay that does not offer renewal gets no token", async () => {
  const transport = new FakeTransport(), session = new Session(transport);
  transport.group("010701806d6d000103"); // as 0.4.0 has it
  await assert.rejects(session.renew("t"), { name: "NotSupportedError" });
  assert.equal(transport.requests.length, 0);
});

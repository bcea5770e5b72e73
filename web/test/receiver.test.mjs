import assert from "node:assert/strict";
import test from "node:test";
import { Bell } from "../broadcast.js";
import { Receiver } from "../media/receiver.js";
import { Renditions } from "../media/renditions.js";
import { samplesOf } from "../media/samples.js";
import { calm } from "./clock.mjs";

const HIGH = { kind: "video", name: "high", height: 360 }, LOW = { kind: "video", name: "low", height: 180 };

/** Something that is read with for await until it is closed. */
function stream(more) {
  const bell = new Bell(), items = [];
  const it = { ...more, over: false, close() { it.over = true; bell.ring(); }, push(item) { items.push(item); bell.ring(); } };
  it[Symbol.asyncIterator] = async function* () {
    while (!it.over) if (items.length > 0) yield items.shift(); else await bell.next;
  };
  return it;
}

/** A receiver whose engine shows HIGH. Each track has one group, to which send adds a frame. */
async function playingHigh(t) {
  const tracks = {}, groups = {}, shown = [], renditions = new Renditions();
  renditions.source.video = [HIGH, LOW];
  const engine = { async begin() {}, open: () => [], put: ({ name }) => shown.push(name), needs: (r) => r === HIGH, due: () => false, forget() {} };
  const receiver = new Receiver(engine, renditions, { buffer: () => 0, stopped: () => false, came() {}, begin() {}, reject() {} });
  async function subscribe(_broadcast, name) {
    tracks[name] = stream({ timescale: 1000 });
    tracks[name].push(groups[name] = stream({ sequence: 0, received: 0, arriving: null }));
    return tracks[name];
  }
  receiver.connection = { session: { subscribe }, link: { signal: new AbortController().signal, frame() {} }, broadcast: "cam" };
  t.after(() => receiver.leaveAll());
  async function send({ name }) {
    await calm();
    groups[name].push({ timestamp: shown.length, payload: new Uint8Array(1) });
    await calm();
    receiver.look();
  }
  receiver.take("video", HIGH);
  await send(HIGH);
  return { receiver, tracks, groups, shown, send };
}

test("on a narrow line the rendition before is shown until the next begins to arrive, and no longer", async (t) => {
  const { receiver, tracks, shown, send } = await playingHigh(t);
  receiver.take("video", LOW, true);
  await send(HIGH);
  await send(HIGH);
  await send(LOW);
  assert.deepEqual([shown, tracks.high.over], [["high", "high", "high", "low"], true]);
});

test("on a line with room it goes on until the engine has changed over", async (t) => {
  const { receiver, tracks, send } = await playingHigh(t);
  receiver.take("video", LOW);
  await send(LOW);
  assert.equal(tracks.high.over, false);
  receiver.engine.needs = () => false;
  receiver.look();
  assert.equal(tracks.high.over, true);
});

test("it ends at once for a trial that takes over, and for audio alone", async (t) => {
  for (const wanted of [LOW, undefined]) {
    const { receiver, tracks, send } = await playingHigh(t);
    receiver.try(LOW);
    await send(LOW);
    receiver.take("video", wanted, true);
    assert.equal(tracks.high.over, true);
  }
});

test("a group of audio that was passed over is not kept as complete", async (t) => {
  const { receiver, tracks, send } = await playingHigh(t), audio = { kind: "audio", name: "audio" };
  receiver.take("audio", audio);
  await send(audio);
  const next = stream({ sequence: 1, received: 0, arriving: null });
  tracks.audio.push(next);
  next.push({ timestamp: 2000, payload: new Uint8Array(1) });
  await calm();
  receiver.engine.due = () => true;
  receiver.look();
  next.close();
  await calm();
  const { recent } = receiver.heard;
  assert.deepEqual([recent.get(0).complete, recent.get(1).complete], [false, true]);
});

test("a track whose group numbers are too high is rejected for that reason", async (t) => {
  const rejected = [], engine = { async begin() {}, open: () => [], needs: () => false, forget() {} };
  const receiver = new Receiver(engine, new Renditions(), { buffer: () => 0, stopped: () => false, begin() {}, reject: (...a) => rejected.push(a) });
  const track = { close() {}, [Symbol.asyncIterator]: () => ({ next: () => Promise.reject(new DOMException("", "NotSupportedError")) }) };
  receiver.connection = { session: { subscribe: async () => track }, link: { signal: new AbortController().signal }, broadcast: "cam" };
  t.after(() => receiver.leaveAll());
  receiver.take("video", HIGH);
  await calm();
  assert.deepEqual(rejected, [[HIGH, "its group numbers reach 2^53"]]);
});

const ENGLISH = { kind: "audio", name: "en" }, GERMAN = { kind: "audio", name: "de" };

/** A receiver that plays ENGLISH 200 ms behind its newest frame, 7 s into a group, when the viewer chooses GERMAN. */
async function choosingGerman(t) {
  const clock = { now: 0 };
  t.mock.method(performance, "now", () => clock.now);
  const { receiver, tracks, groups } = await playingHigh(t), heard = [];
  Object.assign(receiver.engine, {
    behind: 200,
    open: ({ name }, payload) => `${name} ${payload[0] * 100}`,
    put: (_rendition, frame) => heard.push(frame),
  });
  async function send({ name }, from, to = from) {
    await calm();
    for (let timestamp = from; timestamp <= to; timestamp += 100) groups[name].push({ timestamp, payload: Uint8Array.of(timestamp / 100) });
    await calm();
  }
  async function choose(rendition) {
    receiver.look();
    receiver.take("audio", rendition);
    await calm();
  }
  await choose(ENGLISH);
  await send(ENGLISH, 7000);
  await choose(GERMAN);
  return { clock, receiver, tracks, heard, send, choose };
}

test("another language takes over at the position, and the engine gets nothing of its past", async (t) => {
  const { tracks, heard, send, choose } = await choosingGerman(t);
  await send(GERMAN, 0, 6000);
  await send(ENGLISH, 7100);
  await choose(GERMAN);
  assert.deepEqual([heard, tracks.en.over], [["en 7000", "en 7100"], false]);
  await send(GERMAN, 6100, 7100);
  await choose(GERMAN);
  await send(ENGLISH, 7200);
  await send(GERMAN, 7200);
  assert.deepEqual([heard.slice(2), tracks.en.over], [["de 6900", "de 7000", "de 7100", "de 7200"], true]);
});

test("a language that has not taken over is left when the viewer goes back, or the player stops", async (t) => {
  for (const wanted of [ENGLISH, undefined]) {
    const { tracks, choose } = await choosingGerman(t);
    await choose(wanted);
    assert.deepEqual([tracks.en.over, tracks.de.over], [!wanted, true]);
  }
});

test("a language that does not reach the position takes over all the same, after a while or when the other stops", async (t) => {
  for (const [wait, flows] of [[3000, true], [500, false]]) {
    const { clock, receiver, send, choose } = await choosingGerman(t);
    clock.now += wait;
    if (flows) await send(ENGLISH, 7100);
    await choose(GERMAN);
    assert.deepEqual(receiver.playing.map((p) => p.rendition), [HIGH, GERMAN]);
  }
});

test("a language that takes over early still withholds its past, unless it never catches up", async (t) => {
  const { clock, heard, send, choose } = await choosingGerman(t);
  clock.now += 500;
  await choose(GERMAN);
  await send(GERMAN, 0, 3000);
  assert.deepEqual(heard, ["en 7000"]);
  clock.now += 3000;
  await send(GERMAN, 3100);
  assert.deepEqual(heard, ["en 7000", "de 3100"]);
});

test("a language that the engine refuses is not received any further", async (t) => {
  const { receiver, tracks, send, choose } = await choosingGerman(t);
  t.mock.method(console, "warn", () => {});
  receiver.engine.begin = () => Promise.reject(new Error("too many channels"));
  await send(GERMAN, 0, 7000);
  await choose(GERMAN);
  assert.equal(tracks.de.over, true);
});

test("a track of another broadcast is asked for by its name there, and raw frames get the time of MoQ", async (t) => {
  const raw = { kind: "video", name: "id", remoteName: "far", broadcast: "other", container: "raw" };
  const { receiver, groups } = await playingHigh(t), times = [];
  receiver.engine.open = (rendition, payload) => times.push(...samplesOf(rendition, payload, true).map(({ pts }) => pts));
  receiver.take("video", raw);
  await calm();
  groups.far.push({ timestamp: 40, payload: new Uint8Array(1) });
  await calm();
  assert.deepEqual(times, [40_000]);
});

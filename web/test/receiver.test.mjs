import assert from "node:assert/strict";
import test from "node:test";
import { Bell } from "../broadcast.js";
import { Receiver } from "../media/receiver.js";
import { Renditions } from "../media/renditions.js";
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
  const receiver = new Receiver(engine, renditions, { buffer: () => 0, stopped: () => false, came() {}, begin() {} });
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
  return { receiver, tracks, shown, send };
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

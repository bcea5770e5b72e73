import assert from "node:assert/strict";
import { test } from "node:test";

import { Bell } from "../broadcast.js";
import { EVENT_TYPE } from "../media/records.js";
import { Timeline } from "../media/timeline.js";
import { Timed } from "../player/timed.js";
import { FakeClock } from "./clock.mjs";

/** Milliseconds: the length of a frame, and how far the live edge is ahead of the screen. */
const FRAME = 40, BUFFER = 200;

/** The frames of a track, or the announcements of a name. Readers wait for more. */
class Log {
  items = [];
  bell = new Bell();

  push(item) {
    this.items.push(item);
    this.bell.ring();
  }

  async *read(over) {
    for (let i = 0; !over(); ) {
      if (i < this.items.length) yield this.items[i++];
      else await this.bell.next;
    }
  }
}

/** A player that shows a frame every FRAME, and a relay with a recording of all that is sent. */
class Player {
  clock = new FakeClock();
  readers = []; // that are open
  announcements = new Log();
  #tracks = {};
  #told = [];
  film = { source: "1 r1", edge: null, connection: null, catalog: this.catalog("r1") };
  rewind = { playback: null };
  progress = { position: 10_000, limit: Infinity, video: true };
  timed = new Timed(this.clock, (path, track, { start = 0 }) => this.#open(path, track, start));

  constructor(...names) {
    this.connect();
    this.timed.stage = this;
    for (const name of names) this.listen(name);
  }

  catalog(run) {
    const listed = [["events", EVENT_TYPE], ["scte35", "urn:scte:scte35:2022:bin"], ["bids", ""]];
    return { run, wall: null, dataTracks: listed.map(([name, eventType]) => ({ name, eventType, recorded: true })) };
  }

  connect() {
    const announced = (path, { signal }) => (
      this.announcements.read(() => signal.aborted || path !== "cam/.events.hang")
    );
    this.film.connection = { path: "cam", session: { announced } };
  }

  listen(name) {
    const track = this.timed.subscribe(name);
    for (const type of ["event", "message", "gap"]) {
      track.addEventListener(type, ({ detail }) => {
        const what = detail.text ?? (detail.id || detail.type);
        this.#told.push(type === "gap" ? `(${detail.reason})` : `${what}@${this.progress.position}`);
      });
    }
    return track;
  }

  #log(track) {
    return this.#tracks[track] ??= new Log();
  }

  #open(path, track, start) {
    const log = this.#log(path.endsWith(".events.hang") ? "beside" : track), { readers } = this;
    const reader = {
      path, track, attach(session) { reader.session = session; },
      close() { if (readers.includes(reader)) readers.splice(readers.indexOf(reader), 1); },
      async *[Symbol.asyncIterator]() {
        for await (const frame of log.read(() => !readers.includes(reader))) if (frame.group >= start) yield frame;
      },
    };
    readers.push(reader);
    return reader;
  }

  send(track, timestamp, value, gap = null) {
    const log = this.#log(track), text = typeof value === "string" ? value : JSON.stringify(value);
    const payload = new TextEncoder().encode(text);
    log.push({ group: log.items.length, index: 0, timestamp, timescale: 1000, payload, gap });
  }

  /** Another publisher, with a clock and numbers of its own. */
  takeOver(position) {
    this.#tracks = { beside: this.#tracks.beside };
    Object.assign(this.film, { source: "2 r2", catalog: this.catalog("r2"), edge: null });
    this.progress.position = position;
  }

  /** Goes on in the recording, as after a pause. */
  enterRecording() {
    const { progress } = this, dataIndex = (track) => {
      const timeline = new Timeline();
      timeline.add(this.#log(track).items.map(({ timestamp, group }) => [timestamp, [group, 0]]), true);
      return { timeline, absent: !timeline.last };
    };
    const { connection, catalog } = this.film, replay = { connection, catalog, path: "cam/.rewind/r1.hang", dataIndex };
    this.rewind.playback = { replay, until: Infinity, get position() { return progress.position; } };
  }

  seek(position) {
    this.timed.moved(false);
    this.progress.position = position;
    if (!this.rewind.playback) this.enterRecording();
  }

  /** Returns what the page was told, each with the frame that was on screen. */
  async play(milliseconds, { paused = false } = {}) {
    for (let t = 0; t < milliseconds; t += FRAME) {
      await this.clock.pass(FRAME);
      if (paused) continue;
      this.progress.position += FRAME;
      this.film.edge = this.progress.position + BUFFER;
      if (this.progress.video) this.timed.shown(this.progress.position);
    }
    return this.#told.splice(0).join(" ");
  }
}

const record = (m, id, more) => ({ m, data: { id, type: "t", ...more } });

test("events of all timelines and messages come with their frame, once, also over another session", async () => {
  const p = new Player(null, "bids");
  await p.play(200);
  p.send("events", 10_400, [record(10_700, "b"), record(10_410, "a")]);
  p.send("scte35", 10_400, [{ M: 10_600, data: { scte35_payload: "" } }]);
  p.send("bids", 10_400, "<i>5</i>");
  assert.equal(await p.play(280), "<i>5</i>@10400 a@10440");
  p.connect();
  p.send("events", 10_680, [record(10_700, "b"), record(10_410, "a")]);
  assert.equal(await p.play(1000), "scte35@10600 b@10720");
  assert.deepEqual(p.readers.map(({ session }) => session === p.film.connection.session), [true, true, true]);
});

test("nothing is read that the page has not asked for, or has closed", async () => {
  const p = new Player();
  await p.play(200);
  const bids = p.listen("bids");
  assert.equal(p.timed.subscribe("bids"), bids);
  p.send("bids", 10_400, "5");
  await p.play(80);
  assert.deepEqual(p.readers.map(({ track }) => track), ["bids"]);
  bids.close();
  assert.deepEqual([await p.play(400), p.readers], ["", []]);
  assert.throws(() => { for (let i = 0; i < 33; i++) p.timed.subscribe(`t${i}`); }, { name: "QuotaExceededError" });
});

test("with audio alone they come by its time", async () => {
  const p = new Player("bids");
  p.progress.video = false;
  p.send("bids", 10_400, "5");
  assert.equal(await p.play(1000), "5@10400");
});

test("a pause that goes on in the recording loses and repeats nothing", async () => {
  const p = new Player(null, "bids");
  for (const time of [10_100, 10_300]) p.send("bids", time, `bid${time}`);
  p.send("events", 10_100, [record(10_100, "a"), record(10_300, "b")]);
  assert.equal(await p.play(200), "a@10120 bid10100@10120");
  p.enterRecording();
  p.send("bids", 10_500, "bid10500");
  assert.equal(await p.play(5000, { paused: true }), "");
  assert.equal(await p.play(400), "b@10320 bid10300@10320 bid10500@10520");
  assert.deepEqual([...new Set(p.readers.map(({ path }) => path))], ["cam/.rewind/r1.hang"]);
});

test("without a recording, what was sent late in a long pause comes when playback resumes", async () => {
  const p = new Player("bids");
  await p.play(200);
  p.progress.position = null;
  p.send("bids", 100_000, "5");
  assert.equal(await p.play(200, { paused: true }), "");
  p.progress.position = 120_000;
  assert.equal(await p.play(200), "5@120040");
});

test("a seek delivers from its position on, with the message before it and the events that last", async () => {
  const p = new Player(null, "bids", "chat");
  for (const time of [1000, 2000, 3000]) p.send("bids", time, `bid${time}`);
  p.send("events", 1000, [record(1000, "over"), record(1000, "lasts", { duration_ms: 5000 }), record(2800, "next")]);
  await p.play(200);
  for (let i = 0; i < 2; i++) {
    p.seek(2480);
    assert.equal(await p.play(1000), "(unrecorded) lasts@2520 bid2000@2520 next@2800 bid3000@3000");
  }
});

test("a recording is not read far ahead, and again when playback comes near", async () => {
  const p = new Player("bids");
  for (const time of [1000, 50_000, 51_000]) p.send("bids", time, `bid${time}`);
  p.seek(0);
  assert.deepEqual([await p.play(2000), p.readers], ["bid1000@1000", []]);
  assert.equal(await p.play(50_000), "bid50000@50000 bid51000@51000");
});

test("the control API is read while it is announced, and its events follow a takeover", async () => {
  const p = new Player(null, "bids");
  await p.play(200);
  assert.equal(p.readers.length, 3);
  p.announcements.push({ name: "", live: true });
  p.send("beside", 10_400, [
    record(10_400, "a", { run: "r1" }), record(10_400, "stale", { run: "r0" }), record(15_000, "b", { run: "r1" }),
  ]);
  assert.equal(await p.play(400), "a@10400");
  p.send("bids", 10_700, "last");
  await p.play(FRAME);
  p.takeOver(0);
  p.send("beside", 0, [record(600, "b", { run: "r2" })], { groups: 0, newPublisher: true });
  p.send("bids", 400, "first");
  assert.equal(await p.play(1000), "(takeover) last@0 (takeover) first@400 b@600");
});

test("the last message of a broadcast arrives although its frame does not", async () => {
  const p = new Player("bids");
  await p.play(200);
  p.film.source = "";
  p.send("bids", 11_000, "sold");
  assert.equal(await p.play(200, { paused: true }), "sold@10200");
});

test("so it does in a recording, unless the run went on off the air", async () => {
  for (const [until, end, told] of [[Infinity, 1000, true], [1000, 1040, true], [1000, 9000, false]]) {
    const p = new Player(null, "bids");
    p.send("bids", 1400, "last");
    p.send("events", 1400, [record(1400, "sold"), record(5000, "planned")]);
    p.seek(0);
    await p.play(1000);
    const { playback } = p.rewind;
    Object.assign(playback.replay, { ended: true, tracks: [{ end: 900 }, { end }] });
    Object.assign(playback, { until, finished: true });
    assert.equal(await p.play(200, { paused: true }), told ? "sold@1000 last@1000" : "");
  }
});

test("a message keeps a byte order mark", async () => {
  const p = new Player("bids");
  p.send("bids", 10_200, "\ufeffa");
  assert.equal(await p.play(200), "\ufeffa@10200");
});

test("what is missing or unreadable is reported in its place, unless it was repeated", async () => {
  const p = new Player(null, "bids"), gap = { groups: 1, newPublisher: false };
  p.send("bids", 10_200, "1");
  p.send("bids", 10_400, "3", gap);
  p.send("events", 10_000, []);
  p.send("events", 12_000, [record(12_000, "a")], gap);
  p.send("events", 13_000, "{");
  p.send("events", 24_000, [record(24_000, "b")], gap);
  assert.equal(await p.play(15_000), "1@10200 (lost) 3@10400 a@12000 (malformed) (lost) b@24000");
});

test("a burst larger than the queue waits in its reader", async () => {
  const p = new Player("bids");
  for (let i = 0; i < 5000; i++) p.send("bids", 10_200, String(i));
  const got = (await p.play(600)).split(" ").map((told) => Number.parseInt(told));
  assert.deepEqual(got, Array.from({ length: 5000 }, (_, i) => i));
});

test("a listener that seeks gets nothing more of the old position", async () => {
  const p = new Player("bids");
  for (const text of ["a", "b"]) p.send("bids", 10_200, text);
  p.timed.subscribe("bids").addEventListener("message", () => p.seek(0));
  assert.equal(await p.play(400), "a@10200");
});

test("with HLS the page is told that there are none, also if it asks later", async () => {
  const p = new Player(null);
  await p.play(200);
  p.timed.fallBack();
  assert.deepEqual([await p.play(200), p.readers], ["(hls)", []]);
  p.listen("bids");
  assert.equal(await p.play(200), "(hls)");
});

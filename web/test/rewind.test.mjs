import assert from "node:assert/strict";
import test from "node:test";
import { Arrivals } from "../abr/arrivals.js";
import { Selection } from "../abr/selection.js";
import { Bell } from "../broadcast.js";
import { read } from "../media/catalog.js";
import { RecentGroups } from "../media/recentgroups.js";
import { Timeline } from "../media/timeline.js";
import { Rewind } from "../player/rewind.js";
import { describe, formatTime } from "../player/seekbar.js";
import { needsHLS } from "../player/hls.js";
import { stateOf } from "../player/state.js";
import { WORDS } from "../player/words.js";
import { Writer } from "../bytes.js";
import { FakeClock } from "./clock.mjs";
import { AUDIO, seeded } from "./line.mjs";

/** Milliseconds: the length of a group and of a frame, the first timestamp, and the time that a fetch takes. */
const GROUP = 2000, FRAME = 250, ZERO = 100_000, RTT = 100;

/** Something that is read with for await until it is closed. */
function feed(items, more = {}) {
  const bell = new Bell(), it = { ...more, over: false, close() { it.over = true; bell.ring(); }, push(item) { items.push(item); bell.ring(); } };
  it[Symbol.asyncIterator] = async function* () {
    while (!it.over) if (items.length > 0) yield items.shift(); else await bell.next;
  };
  return it;
}

const frameAt = (time) => new Writer().varint(time * 1000).u8(0).done();
const json = (value) => ({ payload: new TextEncoder().encode(JSON.stringify(value)) });

/** A line that is shared equally among fetches, as a relay does it. rates: of the tracks; heights: of those with video. */
class FakeLine {
  rates = { audio: AUDIO, video: 1_200_000, video2: 400_000, video3: 150_000 };
  heights = { video: 360, video2: 180, video3: 90 };
  #transfers = new Set();

  constructor(capacity) {
    this.capacity = capacity;
  }

  /** Yields frames as they get through. It is a response, as that of Session.fetch is. made: the share that exists by now. */
  carry(frames, { bytes, count, made }, signal) {
    const bell = new Bell(), transfer = { received: 0, over: false, bell, get bytes() { return Math.floor(bytes * made()); } };
    const end = () => { transfer.over = true; this.#transfers.delete(transfer); bell.ring(); };
    this.#transfers.add(transfer);
    signal.addEventListener("abort", end);
    transfer[Symbol.asyncIterator] = async function* () {
      let sent = 0;
      for await (const { payload } of frames) {
        const padded = new Uint8Array(bytes / count);
        padded.set(payload);
        for (sent += padded.length; transfer.received < sent && !transfer.over;) await bell.next;
        signal.throwIfAborted();
        yield { payload: padded };
      }
      end();
    };
    return transfer;
  }

  pass(ms) {
    let left = (this.capacity * ms) / 8000;
    [...this.#transfers].sort((a, b) => a.bytes - a.received - (b.bytes - b.received)).forEach((transfer, i, all) => {
      const share = Math.min(Math.floor(left / (all.length - i)), transfer.bytes - transfer.received);
      transfer.received += share;
      left -= share;
      transfer.bell.ring();
    });
  }
}

/** A relay with one run. tracks: the first and last group of each; lost: groups that are not listed; deleted: those that
 * still are; open: the group of a track that does not end; interval: how long a group lasts; edge: the
 * timestamp of the newest frame when the clock began; earlier: by track, each former codec and the group that follows it; stride: how
 * far apart the numbers are that the groups have for a player; listed: which groups the timeline has. */
class FakeSession {
  fetched = [];
  broken = false;
  names = feed([{ name: "r1.hang", live: true }]);

  constructor(clock, { tracks = { video: [0, 99], audio: [0, 99] }, ended = true, lost = () => false, deleted = () => false, skew = 0,
    broadcast = "cam", open = "", line = null, interval = GROUP, edge = Infinity, earlier = {}, stride = 1, listed = () => true }) {
    Object.assign(this, { stride, listed, earlier, clock, tracks, ended, lost, deleted, skew, broadcast, open, line, interval, edge });
  }

  announced(prefix) {
    assert.equal(prefix, `${this.broadcast}/.rewind`);
    return this.names;
  }

  get catalog() {
    const tracks = Object.entries(this.tracks).map(([name, [first, last]]) => [name, {
      kind: name.slice(0, 5), timeline: `${name}.timeline`, startMs: ZERO + first * this.interval,
      rendition: { codec: name, codedHeight: this.line?.heights[name], bitrate: this.line?.rates[name] },
      earlier: this.earlier[name]?.map(([codec, endGroup]) => ({ rendition: { codec }, endGroup, endMs: ZERO + endGroup * this.interval })),
      ...(this.ended && { endMs: ZERO + (last + 1) * this.interval - FRAME }),
    }]);
    return json({ replay: { ended: this.ended, tracks: Object.fromEntries(tracks) } });
  }

  end() {
    this.ended = true;
    this.catalogs.push(feed([this.catalog], { sequence: 1 }));
  }

  #groups(name) {
    const [first, last] = this.tracks[name];
    return Array.from({ length: last - first + 1 }, (_, i) => first + i).filter((n) => !this.lost(n, name));
  }

  async subscribe(path, name, { start }) {
    assert.match(path, new RegExp(`^${this.broadcast}/\\.rewind/r\\d(_\\w+)?\\.hang$`));
    if (name === "catalog.json") return this.catalogs = feed([feed([this.catalog], { sequence: 0 })]);
    if (start !== undefined) return feed([feed([], { sequence: this.#groups(name).find((n) => n >= start && !this.deleted(n)) })]);
    return feed([feed([json(this.#groups(name.replace(".timeline", "")).filter(this.listed).map((n) => [ZERO + n * this.interval, [n * this.stride, 0], 0]))], { sequence: 0 })]);
  }

  async *#frames(name, sequence, signal) {
    for (let at = 0; at < this.interval; at += FRAME) {
      if (this.broken && at > 0) await new Promise((_, fail) => { signal.addEventListener("abort", fail); });
      yield { payload: frameAt(ZERO + this.skew + sequence * this.interval + at) };
    }
    if (this.open === `${name} ${sequence}`) await new Promise((_, fail) => { signal.addEventListener("abort", fail); });
  }

  /** A listing from a number on, of the next four groups. */
  async *#listing(name, number) {
    const leb128 = (n) => (n < 128 ? [n] : [(n % 128) + 128, ...leb128(Math.floor(n / 128))]), bytes = leb128(number);
    for (const group of this.#groups(name).map((n) => n * this.stride).filter((n) => n >= number).slice(0, 4)) {
      bytes.push(...(group > number ? [2, ...leb128(group - number - 1)] : []), 0, 0);
      number = group + 1;
    }
    yield { payload: new Uint8Array(bytes) };
  }

  async fetch(path, name, number, { signal }) {
    if (name.endsWith(".recorded-groups")) return this.#listing(name.split(".")[0], number);
    const sequence = number / this.stride;
    assert.ok(path.startsWith(`${this.broadcast}/`));
    this.fetched.push(`${name} ${sequence}`);
    await this.clock.sleep(RTT, signal);
    signal.throwIfAborted();
    if (this.lost(sequence, name) || this.deleted(sequence)) throw Object.assign(new Error("no such group"), { name: "NotFoundError" });
    const frames = this.#frames(name, sequence, signal), { interval } = this;
    if (!this.line) return Object.assign(frames, { received: 0, over: true });
    const made = () => Math.min(Math.max((this.edge + this.clock.now() - ZERO) / interval - sequence, 0), 1);
    return this.line.carry(frames, { bytes: (this.line.rates[name] * interval) / 8000, count: interval / FRAME, made }, signal);
  }
}

/** A relay with several runs. spans: the run of each, and from which second of it to which; the last may be open. */
class FakeArchive {
  broadcast = "cam";
  #listings = [];
  #version = 0;

  constructor(clock, { runs, spans, hidden = "" }) {
    this.runs = Object.fromEntries(Object.entries(runs).map(([run, recording]) => [run, new FakeSession(clock, recording)]));
    this.names = feed(Object.keys(runs).filter((run) => run !== hidden).map((run) => ({ name: `${run}.hang`, live: true })));
    this.list(spans);
  }

  list(spans, deleted = "") {
    let position = 0;
    const all = spans.map(([run, from, to], number) => {
      const span = { run, number, from_ns: ZERO * 1e6 + from * 1e9, to_ns: to ? ZERO * 1e6 + to * 1e9 : 0, position_ns: position * 1e9, open: !to };
      position += to - from;
      return span;
    });
    const pages = Array.from({ length: Math.max(Math.ceil((all.length - 100) / 100), 0) }, (_, number) => ({ number }));
    this.pages = pages.map(({ number }) => json({ id: "t", spans: all.slice(100 * number, 100 * number + 100) }));
    this.listing = json({ id: "t", newest: all.at(-1).run, spans: [null, ...all.filter(({ run }) => run !== deleted).slice(-100)], pages });
    for (const track of this.#listings) track.push(feed([this.listing], { sequence: ++this.#version }));
  }

  announced() { return this.names; }
  fetch(path, ...rest) { return this.runs[/r\d/.exec(path)[0]].fetch(path, ...rest); }

  async subscribe(path, name, options) {
    if (name.startsWith("timeline.json.")) return feed([feed([this.pages[name.split(".")[2]]], { sequence: 0 })]);
    if (name !== "timeline.json") return this.runs[/r\d/.exec(path)[0]].subscribe(path, name, options);
    this.#listings.push(feed([feed([this.listing], { sequence: 0 })]));
    return this.#listings.at(-1);
  }
}

/** Notes the seconds of the frames that it gets, by track. */
class FakeEngine {
  got = {};
  earlier = []; // what it got before each seek
  clock = null;
  refuses = "";
  settled = true;
  kinds = "";
  together = false; // it has to begin again when the kinds change, as Media Source Extensions do
  rested = new Set();
  expect(renditions) {
    const before = this.kinds;
    this.kinds = renditions.map((r) => r.kind).join();
    return this.together && this.kinds !== before;
  }
  rest({ name }) { this.rested.add(name); }
  steer() {}
  open(_rendition, payload) { return new DataView(payload.buffer).getUint32(payload.byteOffset) & 0x3fffffff; }
  put({ name }, micros) { (this.got[name] ??= []).push((micros / 1000 - ZERO) / 1000); }
  get video() { return [...this.earlier, this.got].flatMap((got) => got.video ?? []); }
  follow(clock) { Object.assign(this, { clock, earlier: [...this.earlier, this.got], got: {} }); }
  async begin({ codec }) { if (codec === this.refuses) throw new Error("no decoder"); }
}

/** A player at a relay. live: what it knows of the live broadcast. Without one, the viewer takes the offer of the last show,
 * unless it waits. */
async function watching(recording = {}, { pinned: run = "", connecting = 0, waits = false, ...facts } = {}) {
  const clock = new FakeClock(), engine = new FakeEngine(), quality = new Selection(), failed = [];
  const live = { announced: null, ended: false, run: "", edge: null, position: null, qualities: { list: [], now: -1 }, ...facts };
  const rewind = new Rewind(live, engine, { clock, run, quality, audioTrack: () => "", came() {}, changed() {}, failed: (r) => failed.push(r.name) });
  const link = { signal: new AbortController().signal, awaits: false, frame() { link.awaits = true; }, idle() { link.awaits = false; } };
  const connect = (session) => rewind.watch({ session, link }, session.broadcast);
  const session = recording.spans ? new FakeArchive(clock, recording) : new FakeSession(clock, recording);
  const pass = async (ms) => {
    for (let t = 0; t < ms; t += RTT) {
      recording.line?.pass(RTT);
      await clock.pass(RTT);
      rewind.tick();
    }
  };
  await pass(connecting);
  connect(session);
  await pass(RTT);
  if (rewind.offered && !waits) rewind.seek(0);
  return { clock, engine, live, rewind, session, pass, connect, failed, link, quality };
}

const LIVE = { announced: 0, run: "r1", edge: ZERO + 200_000, position: ZERO + 199_900 };
const near = (got, want, by = 0.35) => assert.ok(Math.abs(got - want) <= by, `${got} is not ${want}`);
const steps = (from, to) => Array.from({ length: (to - from) * 1000 / FRAME + 1 }, (_, i) => from + i * FRAME / 1000);

test("a live viewer can seek, but loads nothing for it", async () => {
  const { rewind, session, engine } = await watching({ ended: false }, LIVE);
  assert.deepEqual([rewind.seekable, rewind.currentTime, rewind.state, session.fetched, engine.clock], [[0, 200], 199.9, null, [], null]);
  assert.equal(rewind.seek(199.5), false); // that is live
});

test("a live broadcast offers no recording of another run", async () => {
  assert.equal((await watching({}, { ...LIVE, run: "r2" })).rewind.seekable, null);
  assert.equal((await watching({}, { ...LIVE, run: "" })).rewind.seekable, null); // the announced one has ended
});

test("a live run whose recording was deleted is rewound in the one that continues it", async () => {
  const { rewind, session, pass } = await watching({ ended: false }, LIVE);
  session.names.push({ name: "r1.hang", live: false });
  await pass(1000);
  assert.equal(rewind.seekable, null);
  session.names.push({ name: "r1_k3j5.hang", live: true });
  await pass(1000);
  assert.notEqual(rewind.seekable, null);
});

test("a seek fetches one group of each track first, then a few ahead, and feeds the engine a second ahead", async () => {
  const { rewind, session, engine, live, pass } = await watching({ ended: false }, LIVE);
  rewind.seek(61);
  live.edge = live.position = null;
  assert.deepEqual([rewind.seeking, rewind.state, live.suspended], [true, "waiting", true]);
  await pass(2 * RTT);
  assert.deepEqual([session.fetched.slice(0, 2), rewind.seeking, rewind.state], [["audio 30", "video 30"], false, "running"]);
  await pass(5000);
  near(rewind.currentTime, 66);
  assert.deepEqual([engine.got.video, engine.got.audio], [steps(60, 67), steps(61, 67)]);
  assert.equal(session.fetched.at(-1), "video 35");
  near(rewind.seekable[1], 205);
  near(rewind.ahead, 5.75);
  assert.ok(rewind.behindLive && rewind.seekToLive());
  assert.deepEqual([engine.clock, live.suspended, rewind.state], [null, false, null]);
});

test("a pause keeps the position only where there is a recording", async () => {
  const { rewind, pass } = await watching({ ended: false, tracks: { video: [0, 110] } }, LIVE);
  rewind.paused = true;
  await pass(3000);
  assert.deepEqual([rewind.currentTime, rewind.state, rewind.seeking], [199.9, "waiting", false]);
  rewind.paused = false;
  await pass(1000);
  near(rewind.currentTime, 200.9);
  const other = await watching({}, { ...LIVE, run: "r2" });
  other.rewind.paused = true;
  assert.deepEqual([other.live.paused, other.rewind.playback], [true, null]);
});

for (const [when, stall] of Object.entries({
  "the engine's clock has passed the newest frame": { position: LIVE.edge + 800 },
  "no frame has come for seconds": { edge: null, position: null },
})) {
  test(`a pause keeps the position when ${when}`, async () => {
    const { rewind, live, pass } = await watching({ ended: false, tracks: { video: [0, 110] } }, LIVE);
    Object.assign(live, stall);
    rewind.paused = true;
    const held = rewind.currentTime;
    await pass(3000);
    assert.deepEqual([held, rewind.currentTime, rewind.state], [200, 200, "waiting"]);
  });
}

test("a pause keeps the position when the recording is far behind", async () => {
  const { rewind, pass } = await watching({ ended: false, tracks: { video: [0, 95] } }, LIVE);
  rewind.paused = true;
  await pass(1000);
  assert.equal(rewind.currentTime, 199.9);
});

test("a pause in a gap of the recording keeps the position until playback resumes", async () => {
  const { rewind, pass } = await watching({ ended: false, tracks: { video: [0, 110] }, lost: (n) => n > 97 && n < 103 }, LIVE);
  rewind.paused = true;
  await pass(3000);
  assert.equal(rewind.currentTime, 199.9);
  rewind.paused = false;
  await pass(1000);
  near(rewind.currentTime, 207);
});

test("a viewer who comes early is offered the last show, and sees the next one live", async () => {
  const { rewind, live, session, pass } = await watching({}, { waits: true });
  await pass(5000);
  assert.deepEqual([rewind.offered, rewind.state, rewind.seekable, rewind.currentTime, session.fetched], [true, null, null, null, []]);
  Object.assign(live, { ...LIVE, run: "r2" });
  await pass(RTT);
  assert.deepEqual([rewind.offered, rewind.state, live.suspended], [false, null, false]);
});

test("a viewer of the last show is told for good that the next one is live, and one who has rewound it is not", async () => {
  const { rewind, live, pass } = await watching();
  await pass(1000);
  assert.deepEqual([rewind.state, rewind.missesLive], ["running", false]);
  Object.assign(live, { ...LIVE, run: "r2" });
  await pass(60_000);
  assert.deepEqual([rewind.state, rewind.missesLive], ["running", true]);

  const present = await watching({ ended: false }, LIVE);
  present.rewind.seek(10);
  await present.pass(1000);
  assert.deepEqual([present.rewind.behindLive, present.rewind.missesLive], [true, false]);
});

test("a broadcast that has ended plays from its start, across a change of format and a gap, to its end", async () => {
  const { rewind, engine, session, pass } = await watching({ tracks: { video: [0, 1], video2: [2, 40], audio: [0, 40] }, lost: (n) => n > 2 && n < 40 });
  await pass(3000);
  assert.ok(session.fetched.includes("video2 2") && !engine.got.video2);
  await pass(6000);
  assert.deepEqual(engine.got, { video: steps(0, 3.75), video2: [...steps(4, 5.75), ...steps(80, 81.75)], audio: [...steps(0, 5.75), ...steps(80, 81.75)] });
  assert.deepEqual([rewind.state, rewind.complete, rewind.currentTime], ["finished", true, 81.75]);
  assert.ok(session.fetched.length < 25, `${session.fetched.length} fetches`);
});

test("a track that changes its format under one name plays each part with its own decoder", async () => {
  const { rewind, engine, pass } = await watching({ tracks: { video: [0, 5], audio: [0, 5] }, earlier: { video: [["video", 2], ["other", 4]] } });
  const got = [];
  engine.put = ({ kind, codec }, micros) => kind === "video" && got.push([codec, (micros / 1000 - ZERO) / 1000]);
  await pass(13_000);
  assert.deepEqual(got, steps(0, 11.75).map((at) => [at >= 4 && at < 8 ? "other" : "video", at]));
  assert.equal(rewind.state, "finished");
  got.length = 0;
  rewind.seek(5);
  await pass(500);
  assert.deepEqual(got[0], ["other", 4]);
});

test("a time without any track is jumped over", async () => {
  const { rewind, engine, pass } = await watching({ tracks: { video: [0, 0], video2: [50, 51] } });
  await pass(3000);
  near(rewind.currentTime, 100.8);
  assert.equal(engine.got.video2[0], 100);
});

for (const [what, recording, other] of [
  ["sound that stops", { tracks: { video: [0, 99], audio: [0, 9] } }, "video"],
  ["a still picture, whose group stays open", { tracks: { video: [0, 9], audio: [0, 99] }, open: "video 9" }, "audio"],
  ["a track of which nothing is left", { lost: (_, name) => name === "audio" }, "video"],
]) {
  for (const together of [false, true]) {
    test(`a run plays on past ${what}${together ? ", without it in an engine that would wait" : ""}`, async () => {
      const { rewind, engine, pass } = await watching({ ...recording, ended: false }, LIVE);
      engine.together = together;
      rewind.seek(16);
      await pass(12_000);
      near(rewind.currentTime, 27.7);
      rewind.seek(100);
      await pass(3000);
      near(rewind.currentTime, recording.open ? 101.8 : 102.8); // an open group has to be quiet for a second
      assert.deepEqual([rewind.state, engine.got[other].includes(102), engine.kinds], ["running", true, other]);
    });
  }
}

test("a seek to a still picture tells the engine that no later one follows, and the chooser that none is due", async () => {
  const { rewind, engine, link, pass } = await watching({ tracks: { video: [0, 9], audio: [0, 99] }, open: "video 9", ended: false }, LIVE);
  rewind.seek(100);
  await pass(1500);
  assert.deepEqual([engine.got.video, [...engine.rested]], [steps(18, 19.75), ["video"]]);
  rewind.paused = true;
  await pass(500);
  assert.equal(link.awaits, false);
});

test("a track that pauses is left out of an engine that would wait for it, and comes back", async () => {
  const { rewind, engine, pass } = await watching({ lost: (n, name) => name === "audio" && n > 1 && n < 10 });
  engine.together = true;
  await pass(10_000);
  assert.deepEqual([engine.kinds, rewind.state], ["video", "running"]);
  await pass(12_000);
  assert.deepEqual([engine.kinds, rewind.state, engine.got.audio.slice(16, 18)], ["audio,video", "running", [20, 20.25]]);
});

test("a gap is jumped over although another track has stopped", async () => {
  const { rewind, pass } = await watching({ tracks: { video: [0, 99], audio: [0, 0] }, lost: (n) => n > 1 && n < 50, ended: false }, LIVE);
  rewind.seek(0);
  await pass(6000);
  near(rewind.currentTime, 102);
});

test("an expired position moves to the oldest group, in a few requests", async () => {
  const { rewind, session, pass } = await watching({ deleted: (n) => n < 70 });
  await pass(500);
  near(rewind.currentTime, 140.3);
  assert.deepEqual(session.fetched.filter((f) => f.startsWith("video")).slice(0, 2), ["video 0", "video 70"]);
});

test("a viewer who rewinds waits at the end of what is recorded, finishes with the broadcast, and sees the next one live", async () => {
  const { rewind, session, live, pass } = await watching({ ended: false }, LIVE);
  rewind.seek(198);
  Object.assign(live, { announced: null, ended: true, edge: null });
  await pass(4000);
  assert.equal(rewind.state, "waiting");
  session.end();
  await pass(200);
  assert.equal(rewind.state, "finished");
  live.announced = 1;
  await pass(100);
  assert.deepEqual([rewind.state, live.suspended], [null, false]);
});

test("the page names a run, and a time to begin at", async () => {
  const { rewind, session, live, pass } = await watching({}, { ...LIVE, pinned: "r0" });
  assert.deepEqual([rewind.state, live.suspended, rewind.seek(30)], ["absent", true, false]);
  session.names.push({ name: "r0.hang", live: true });
  await pass(500);
  near(rewind.currentTime, 30.2);
  assert.deepEqual(rewind.runs, ["r0", "r1"]);
});

test("a run that the page names plays however long connecting takes", async () => {
  const { rewind, pass } = await watching({}, { pinned: "r1", connecting: 500 });
  await pass(500);
  assert.equal(rewind.state, "running");
});

test("a recording goes on at a relay that has another name for the broadcast", async () => {
  const { rewind, engine, clock, connect, pass } = await watching();
  await pass(1000);
  connect(new FakeSession(clock, { broadcast: "other" }));
  await pass(12_000);
  near(rewind.currentTime, 12.9);
  assert.deepEqual(engine.got.video, steps(0, engine.got.video.at(-1)));
});

test("it waits while groups do not come, and goes on over another session without a frame missing or twice", async () => {
  const { rewind, session, engine, clock, connect, pass } = await watching();
  await pass(1000);
  session.broken = true;
  await pass(9000);
  assert.equal(rewind.state, "waiting");
  const stood = rewind.currentTime;
  connect(new FakeSession(clock, {}));
  await pass(2000);
  near(rewind.currentTime, stood + 1.8);
  assert.deepEqual(engine.got.video, steps(0, engine.got.video.at(-1)));
});

test("a recording that is withdrawn is given up after a while", async () => {
  const { rewind, session, clock, pass } = await watching();
  await pass(500);
  session.names.push({ name: "r1.hang", live: false });
  await pass(200);
  clock.leap(29_000);
  await pass(200);
  assert.equal(rewind.state, "waiting");
  await pass(1000);
  assert.deepEqual([rewind.state, rewind.seekable], [null, null]);
});

test("the clock waits for an engine that seeks, but not for ever", async () => {
  const { rewind, engine, pass } = await watching();
  engine.settled = false;
  rewind.seek(10);
  await pass(900);
  assert.deepEqual([rewind.seeking, rewind.currentTime], [true, 10]);
  await pass(500);
  assert.equal(rewind.state, "running");
});

test("frames may count on another clock than the timeline", async () => {
  const { rewind, engine, pass } = await watching({ skew: 500_000 });
  await pass(1000);
  near(rewind.currentTime, 0.8);
  near((engine.clock.position - ZERO) / 1000, 500.8);
});

test("a track that cannot be decoded is reported, and the other plays", async () => {
  const { rewind, engine, failed, pass } = await watching();
  engine.refuses = "video";
  rewind.seek(10);
  await pass(1000);
  assert.deepEqual([failed, rewind.state, engine.got.video], [["video"], "running", undefined]);
});

const SOURCE = { name: "video", width: 640, height: 360, bitrate: 1_200_000 };
const LADDER = [SOURCE, { name: "video.a", track: "video.a", width: 320, height: 180, bitrate: 400_000 }];

/** A viewer of the lowest live rendition, on a line of 800 kbit/s. told: the rule has found that the source is too much for it. */
async function behindNarrowLine(told, ladder = LADDER) {
  const line = new FakeLine(800_000), player = await watching({ ended: false, tracks: { video: [0, 199], audio: [0, 199] }, line }, LIVE);
  const video = new Arrivals();
  for (let now = 0; told && now <= 4000; now += 100) {
    video.frame(now, now * 0.6, 10_000, now === 0);
    player.quality.decide(now, { ladder, bytes: 10_000, video, partial: true });
  }
  await player.pass(4000);
  player.live.qualities = { list: ladder, now: ladder.length - 1 };
  return { ...player, line };
}

/** Plays on, and returns the seconds for which the clock stood still. */
async function stalled({ rewind, pass }, ms) {
  const from = rewind.currentTime;
  await pass(ms);
  return ms / 1000 - (rewind.currentTime - from);
}

test("a pause ends at the live edge, and says so, if the line carries no rendition of the recording", async () => {
  const { rewind, live, session, pass } = await behindNarrowLine(true);
  rewind.paused = true;
  live.edge = live.position = null;
  await pass(1000);
  assert.deepEqual([live.paused, rewind.currentTime, rewind.resumedLive], [true, 199.9, false]);
  rewind.paused = false;
  assert.deepEqual([live.paused, live.suspended, rewind.resumedLive, session.fetched], [false, false, true, []]);
  await pass(7000);
  assert.equal(rewind.resumedLive, false);
});

test("a pause ends at the live edge, and says so, if the browser decodes only what a transcoder makes of the source", async () => {
  const { rewind, session, pass } = await watching({ ended: false }, { ...LIVE, substituted: true });
  rewind.paused = true;
  await pass(1000);
  rewind.paused = false;
  assert.deepEqual([rewind.state, rewind.resumedLive, session.fetched], [null, true, []]);
});

test("such a pause keeps the position if the broadcast ends meanwhile", async () => {
  const { rewind, live, pass } = await behindNarrowLine(true);
  rewind.paused = true;
  Object.assign(live, { announced: null, edge: null, position: null });
  rewind.paused = false;
  await pass(1000);
  assert.deepEqual([rewind.state, rewind.resumedLive], ["running", false]);
});

test("a pause goes on with the recording's audio if the line was too slow for the only rendition", async () => {
  const player = await behindNarrowLine(true, [SOURCE]), { rewind, engine, quality, pass } = player;
  rewind.paused = true;
  await pass(1000);
  rewind.paused = false;
  near(await stalled(player, 20_000), 0, 0.01);
  assert.deepEqual([engine.got.video, quality.slow], [undefined, true]);
});

test("a pause on a line of unknown capacity tries the recording, and leaves it if it is too much", async () => {
  for (const [capacity, state] of [[800_000, null], [3_000_000, "running"]]) {
    const { rewind, line, pass } = await behindNarrowLine(false);
    line.capacity = capacity;
    rewind.paused = true;
    await pass(1000);
    rewind.paused = false;
    await pass(6000);
    assert.deepEqual([rewind.state, rewind.resumedLive], [state, state === null]);
  }
});

for (const needsVideo of [false, true]) {
  test(`a pause on a narrow line of unknown capacity costs at most 2 s of audio, ${needsVideo ? "if" : "unless"} the engine needs video`, async () => {
    for (const capacity of [100_000, 300_000, 550_000, 800_000, 1_100_000]) {
      for (const pauses of [[200], [1000], [5000], [30_000], [1000, 15_000]]) {
        const { rewind, engine, line, pass } = await behindNarrowLine(false);
        line.capacity = capacity;
        engine.needsVideo = needsVideo;
        for (const pause of pauses) {
          rewind.paused = true;
          await pass(pause);
          rewind.paused = false;
        }
        let silent = 0;
        for (let t = 0; t < 40_000 && rewind.playback; t += RTT) {
          if (!rewind.playback.running) silent += RTT;
          await pass(RTT);
        }
        const where = `${capacity} bit/s, paused for ${pauses} ms`;
        assert.ok(silent <= 2000, `${where}: silent for ${silent} ms`);
        assert.ok(rewind.resumedLive || rewind.state === "running", where);
      }
    }
  });
}

const THREE = { video: [0, 199], video2: [0, 199], video3: [0, 199], audio: [0, 199] };

/** A live viewer of the second of three recorded renditions, which is the best that the line carries. The position is age after
 * a key frame, and 0.8 s behind the live edge. */
async function onSecondOfThree(interval, age) {
  const line = new FakeLine(750_000), position = ZERO + 160_000 + age, edge = position + 800;
  const ladder = Object.entries(line.heights).map(([name, height]) => ({ name, width: 2 * height, height, bitrate: line.rates[name] }));
  const player = await watching({ ended: false, tracks: THREE, line, interval, edge }, { ...LIVE, edge, position });
  const video = [new Arrivals(), new Arrivals()];
  for (let since = 0, step = 0; since <= 24_000; since += RTT) {
    const now = player.clock.now() - 24_000 + since, pts = edge - 24_000 + (step === 0 ? 0.6 * since : since);
    const bytes = step === 0 ? 9000 : 5000;
    video[step].frame(now, pts, bytes, (pts - ZERO) % interval === 0);
    step = Math.max(step, Math.min(player.quality.decide(now, { ladder, bytes, video: video[step], partial: false }).play, 1));
  }
  const recent = new RecentGroups(), perGroup = interval / FRAME;
  for (let frame = 0; ZERO + frame * FRAME <= edge; frame++) {
    const sequence = Math.floor(frame / perGroup);
    recent.add(sequence, frame % perGroup, frameAt(ZERO + frame * FRAME));
    recent.end(sequence - 1, perGroup);
  }
  const [rendition] = read({ audio: { renditions: { audio: { codec: "audio", bitrate: AUDIO } } } }).audio;
  Object.assign(player.live, { qualities: { list: ladder, now: 1 }, recentAudio: { rendition, recent } });
  return player;
}

/** Plays on, and returns for how many milliseconds the clock stood still, and for how many the engine had no frame of video. */
async function losses({ rewind, engine, pass }, ms) {
  const lost = { silent: 0, frozen: 0 };
  for (let t = 0; t < ms; t += RTT) {
    const newest = Math.max(...["video", "video2", "video3"].map((name) => engine.got[name]?.at(-1) ?? -Infinity));
    if (!rewind.playback.running) lost.silent += RTT;
    if (newest < rewind.currentTime - FRAME / 1000) lost.frozen += RTT;
    await pass(RTT);
  }
  return lost;
}

for (const interval of [2000, 4000, 8000]) {
  test(`a pause on a narrow line costs no audio anywhere in a key frame interval of ${interval} ms, and little video`, async () => {
    for (let age = interval - 100; age > 0; age -= interval / 10) {
      const player = await onSecondOfThree(interval, age), { rewind, engine, pass } = player;
      engine.settled = false;
      rewind.paused = true;
      await pass(1000);
      rewind.paused = false;
      const { silent, frozen } = await losses(player, 2 * interval + 10_000);
      assert.equal(silent, 0, `${age} ms after a key frame`);
      assert.deepEqual(engine.got.audio, steps(engine.got.audio[0], engine.got.audio.at(-1)));
      assert.ok(frozen <= 1000 + interval / 6, `${age} ms after a key frame: frozen for ${frozen} ms`);
      assert.equal(rewind.playback.choices("video").now, 1, `${age} ms after a key frame`);
    }
  });
}

for (const [what, begin] of Object.entries({
  "a seek": ({ rewind }) => rewind.seek(87.5),
  "a pause in an engine that needs video": ({ rewind, engine }) => {
    engine.needsVideo = true;
    rewind.paused = true;
    rewind.paused = false;
  },
})) {
  test(`${what} late in a long group begins with a rendition that catches up soon, wherever the live edge is`, async () => {
    const player = await onSecondOfThree(8000, 7500);
    begin(player);
    const { silent } = await losses(player, 6000);
    assert.ok(silent > 0 && silent <= 4000, `waited for ${silent} ms`);
  });
}

test("a step down in a recording with long groups costs no audio, and little video", async () => {
  for (let age = 0; age < 8000; age += 1000) {
    const line = new FakeLine(4e6), player = await watching({ tracks: THREE, line, interval: 8000 });
    await player.pass(16_000 + age);
    line.capacity = 750_000;
    const { silent, frozen } = await losses(player, 40_000);
    assert.deepEqual([silent, player.rewind.playback.choices("video").now], [0, 1], `${age} ms after a key frame`);
    assert.ok(frozen <= 1000, `${age} ms after a key frame: frozen for ${frozen} ms`);
  }
});

test("a seek on a line that is known to be too slow plays the audio alone, until the line widens", async () => {
  const player = await behindNarrowLine(true), { rewind, engine, quality, line, pass } = player;
  rewind.seek(20);
  await pass(1000);
  near(await stalled(player, 30_000), 0, 0.01);
  assert.deepEqual([engine.got.video, quality.slow], [undefined, true]);
  line.capacity = 3_000_000;
  near(await stalled(player, 20_000), 0, 0.01);
  assert.ok(engine.got.video.at(-1) > 70 && !quality.slow);
});

for (const [what, tracks, step] of [["its lower rendition", { video2: [0, 99] }, 1], ["audio alone", {}, -1]]) {
  test(`a recording goes on with ${what} when the line narrows, and its audio is not interrupted`, async () => {
    for (let seed = 0; seed < 8; seed++) {
      const random = seeded(seed), line = new FakeLine(random(2e6, 8e6));
      const player = await watching({ tracks: { video: [0, 99], audio: [0, 99], ...tracks }, line }), { rewind, quality, pass } = player;
      await pass(random(8000, 12_000));
      line.capacity = random(650e3, 1000e3);
      near(await stalled(player, 30_000), 0, 0.01);
      assert.deepEqual([rewind.playback.choices("video").now, quality.slow], [step, step < 0], `seed ${seed}`);
      line.capacity = 3e6;
      near(await stalled(player, 25_000), 0, 0.01);
      assert.deepEqual([rewind.playback.choices("video").now, quality.slow], [0, false], `seed ${seed}`);
    }
  });
}

test("a recording steps up at a key frame, so the higher rendition has nothing to catch up", async () => {
  for (let seed = 0; seed < 8; seed++) {
    const random = seeded(seed), line = new FakeLine(random(650e3, 1000e3));
    const { rewind, engine, pass } = await watching({ tracks: { video: [0, 99], video2: [0, 99], audio: [0, 99] }, line });
    await pass(random(10_000, 20_000));
    line.capacity = 3e6;
    engine.got = {};
    for (let i = 0; i < 250 && !engine.got.video; i++) await pass(RTT);
    near(engine.got.video[0], rewind.currentTime, 0.8);
  }
});

test("a line with a fifth to spare plays a recording whole", async () => {
  const player = await watching({ line: new FakeLine(1.2 * (1_200_000 + AUDIO)) }), { engine, quality, pass } = player;
  await pass(2000);
  near(await stalled(player, 40_000), 0, 0.5);
  assert.deepEqual([engine.got.video, quality.slow], [steps(0, engine.got.video.at(-1)), false]);
});

for (const wish of ["hidden", "audioOnly"]) {
  test(`${wish} stops the video of a recording for as long as that has audio`, async () => {
    const { engine, session, quality, rewind, pass } = await watching({ tracks: { video: [0, 99], audio: [0, 9] } });
    quality[wish] = true;
    await pass(1000);
    session.fetched = [];
    await pass(15_000);
    assert.deepEqual(session.fetched.filter((f) => f.startsWith("video")), []);
    await pass(10_000);
    assert.ok(engine.got.video.includes(25) && rewind.state === "running");
  });
}

const RETURN = { runs: { r1: {}, r2: {} }, spans: [["r1", 0, 3], ["r2", 50, 55], ["r1", 8, 10]] };

for (const [what, recording, facts, length, video] of [
  ["what was on the air plays once and in order", {}, {}, 10, [...steps(0, 2.75), ...steps(50, 54.75), ...steps(8, 9.75)]],
  ["a run that is not announced is skipped", { hidden: "r2" }, {}, 10, [...steps(0, 2.75), ...steps(8, 9.75)]],
  ["a token for one run plays its spans", { hidden: "r1" }, {}, 5, steps(50, 54.75)],
  ["spans that have expired are not offered", { runs: { r1: { tracks: { video: [3, 9] } }, r2: { tracks: { video: [26, 40] } } } }, {}, 5, [...steps(52, 54.75), ...steps(8, 9.75)]],
  ["a run that the page names plays whole", { runs: { r1: {}, r2: { tracks: { video: [24, 27] } } } }, { pinned: "r2" }, 7.75, steps(48, 55.75)],
]) {
  test(`after takeovers, ${what}`, async () => {
    const { rewind, engine, pass } = await watching({ ...RETURN, ...recording }, facts);
    const states = [];
    for (let i = 0; i < 120; i++) states.push(await pass(RTT) ?? rewind.state);
    assert.deepEqual([rewind.seekable, engine.video, rewind.complete], [[0, length], video, true]);
    assert.deepEqual(new Set(states.slice(states.indexOf("finished"))), new Set(["finished"]));
  });
}

test("the seek bar has the spans before the last hundred, also while more come", async () => {
  const turns = (count) => Array.from({ length: count }, (_, i) => [`r${1 + (i % 2)}`, i, i + 1]);
  const runs = { r1: { tracks: { video: [0, 199] } }, r2: { tracks: { video: [0, 199] } } };
  const { rewind, session, engine, pass } = await watching({ runs, spans: turns(199) }, { waits: true });
  await pass(500);
  rewind.seek(0);
  await pass(1500);
  assert.deepEqual([rewind.seekable, engine.video[0]], [[0, 199], 0]);
  rewind.seek(100.5);
  session.list(turns(250));
  await pass(1000);
  assert.deepEqual(rewind.seekable, [0, 250]);
  near(rewind.currentTime, 101, 0.6);
});

test("a live viewer seeks into an earlier run, and moves on when that is deleted", async () => {
  const spans = [["r1", 0, 30], ["r2", 50, 150], ["r1", 120]];
  const { rewind, session, engine, pass } = await watching({ runs: { r1: { ended: false }, r2: {} }, spans }, LIVE);
  assert.deepEqual([rewind.seekable, rewind.currentTime], [[0, 210], 209.9]);
  rewind.seek(40);
  await pass(1000);
  assert.deepEqual([engine.got.video[0], rewind.complete, session.runs.r1.fetched], [60, false, []]);
  session.names.push({ name: "r2.hang", live: false });
  session.list(spans, "r2");
  await pass(1000);
  near(rewind.currentTime, 130.8);
  assert.equal(engine.got.video[0], 120);
});

test("a viewer who has rewound plays on through a takeover, and a return that announces the run anew", async () => {
  const { rewind, session, engine, live, pass } = await watching({ runs: { r1: { ended: false }, r2: { ended: false } }, spans: [["r1", 0]] }, LIVE);
  rewind.seek(10);
  await pass(1000);
  session.runs.r1.end();
  session.list([["r1", 0, 21], ["r2", 50]]);
  live.run = "r2";
  await pass(1000);
  session.names.push({ name: "r1.hang", live: false });
  await pass(500);
  session.runs.r1.ended = false;
  session.names.push({ name: "r1.hang", live: true });
  session.list([["r1", 0, 21], ["r2", 50, 53], ["r1", 24]]);
  live.run = "r1";
  await pass(14_000);
  assert.deepEqual(engine.video, [...steps(10, 20.75), ...steps(50, 52.75), ...steps(24, engine.video.at(-1))]);
  near(rewind.currentTime, 26.4, 0.6);
  assert.ok(rewind.seek(rewind.seekable[1]) && rewind.state === null);
});

/** A viewer who pauses when the standby r2 is live, and the archive does not list it yet. */
async function pausedInTakeover(hidden) {
  const runs = { r1: { ended: false, tracks: { video: [0, 100], audio: [0, 100] } }, r2: { ended: false } };
  const player = await watching({ runs, spans: [["r1", 0]], hidden }, LIVE);
  Object.assign(player.live, { run: "r2", edge: ZERO + 51_000, position: ZERO + 50_900 });
  await player.pass(500);
  player.rewind.paused = true;
  Object.assign(player.live, { edge: null, position: null });
  await player.pass(1000);
  return player;
}

for (const [what, hidden] of [["announces", "r2"], ["lists", ""]]) {
  test(`a pause keeps the position in a takeover, before the archive ${what} the standby`, async () => {
    const { rewind, session, engine, pass } = await pausedInTakeover(hidden);
    assert.deepEqual([rewind.seekable, rewind.currentTime], [[0, 200], 199.9]);
    session.names.push({ name: "r2.hang", live: true });
    session.list([["r1", 0, 201], ["r2", 50]]);
    await pass(15_000);
    assert.equal(rewind.currentTime, 199.9);
    rewind.paused = false;
    await pass(2000);
    near(rewind.currentTime, 201.7, 0.5);
    assert.equal(engine.got.video[0], 50);
  });
}

test("a seek during a pause in a takeover sets where playback resumes", async () => {
  const { rewind, session, pass } = await pausedInTakeover("r2");
  for (const [seconds, expected] of [[-5, 0], [500, 200], [60, 60]]) {
    assert.deepEqual([rewind.seek(seconds), rewind.currentTime], [true, expected]);
  }
  session.names.push({ name: "r2.hang", live: true });
  session.list([["r1", 0, 201], ["r2", 50]]);
  await pass(2000);
  rewind.paused = false;
  await pass(2000);
  near(rewind.currentTime, 61.8, 0.5);
});

test("a pause in a takeover ends at the live edge if the timeline does not go on", async () => {
  for (const wait of [0, 15_000]) {
    const { rewind, live, pass } = await pausedInTakeover("r2");
    await pass(wait);
    assert.equal(rewind.seekable === null, wait > 0);
    rewind.paused = false;
    assert.deepEqual([rewind.seekable, rewind.playback, live.paused], [null, null, false]);
  }
});

test("a timeline estimates between its records, and leaves out what is wrong", () => {
  const timeline = new Timeline();
  timeline.add([[0, [10, 0], 0], null, ["x", [11, 0]], [20_000, [20, 0], 0], [1, [21, 0]], [30_000, [5, 0]]], true);
  timeline.add([[22_000, [21, 0], 0]], false);
  assert.deepEqual([-5, 0, 5000, 20_000, 21_999, 1e9].map((t) => timeline.groupAt(t)), [10, 10, 12, 20, 20, 21]);
  assert.deepEqual([timeline.timeOf(12), timeline.after(12), timeline.lists(12), timeline.lists(20), timeline.step], [4000, 20, false, true, 2000]);
  timeline.add([[22_000, [21, 0], 0]], true);
  assert.equal(timeline.groupAt(0), 21);
  assert.throws(() => timeline.add({}, true));
});

test("groups that are numbered by their time play as consecutive ones do", async () => {
  const played = [];
  for (const stride of [1, 2_000_000]) {
    const { rewind, session, engine, pass } = await watching({ stride });
    await pass(3000);
    rewind.seek(51);
    await pass(10_000);
    played.push([session.fetched, engine.earlier, engine.got]);
  }
  assert.deepEqual(played[1], played[0]);
});

test("such groups all play where a long timeline lists only some", async () => {
  const tracks = { video: [0, 30_000], audio: [0, 30_000] }, lost = (n) => n === 31;
  const { rewind, session, engine, pass } = await watching({ tracks, lost, stride: 2_000_000, listed: (n) => n % 3 === 0 || n > 29_000 });
  rewind.seek(48);
  await pass(25_000);
  assert.deepEqual(engine.got.video.filter((time) => time < 70), [...steps(48, 61.75), ...steps(64, 69.75)]);
  assert.ok(session.fetched.every((what) => /^\w+ \d+$/.test(what) && !what.endsWith(" 31")), "it fetches a number without a group");
});

test("a position has words", () => {
  assert.deepEqual([5, 65, 7265].map(formatTime), ["0:05", "1:05", "2:01:05"]);
  const position = { start: 10, end: 310, time: 100, complete: false, rewound: true };
  assert.deepEqual(describe(position, WORDS), { shown: "−3:30", spoken: "3:30 behind live" });
  assert.deepEqual(describe({ ...position, complete: true }, WORDS), { shown: "1:30 / 5:00", spoken: "1:30 of 5:00" });
  assert.equal(describe({ ...position, rewound: false }, WORDS).spoken, "Live");
});

test("a recording has states", () => {
  const facts = { chosen: true, linked: 0, announced: null, ended: true, played: true, obstacle: null, denial: null };
  const states = ["running", "waiting", "finished", "absent"].map((recording) => stateOf(10_000, { ...facts, recording, flows: recording === "running" }));
  assert.deepEqual(states, ["replay", "buffering", "ended", "unrecorded"]);
  assert.equal(stateOf(10_000, { ...facts, linked: null, recording: "waiting" }), "reconnecting");
});

test("HLS is for browsers that can do nothing else, not for viewers who are refused", () => {
  const needs = (state, unreachable = 0, decodes = true) => needsHLS({ decodes, state, unreachable });
  assert.deepEqual([needs("connecting", 0, false), needs("unsupported"), needs("unreachable", 3000)], [true, true, true]);
  assert.deepEqual([needs("unreachable", 1000), needs("full"), needs("expired"), needs("offline")], [false, false, false, false]);
});

test("a viewer who has rewound waits for the relay, since HLS would begin at live", () => {
  assert.equal(needsHLS({ decodes: true, state: "unreachable", unreachable: 60_000, rewound: true }), false);
  assert.equal(needsHLS({ decodes: true, state: "unsupported", unreachable: 0, rewound: true }), true);
});

test("a recording has the audio tracks in the order of the live broadcast, whatever their bitrates", async () => {
  const tracks = { audio: [0, 99], audio2: [0, 99], audio3: [0, 99] }, line = new FakeLine(1e7);
  Object.assign(line.rates, { audio2: AUDIO / 2, audio3: 2 * AUDIO });
  const { rewind, session, engine, pass } = await watching({ ended: false, tracks, line }, LIVE);
  const catalog = JSON.parse(new TextDecoder().decode(session.catalog.payload));
  session.catalogs.push(feed([json({ ...catalog, audio: { renditions: { audio2: {}, audio: {}, audio3: {} } } })], { sequence: 1 }));
  await pass(RTT);
  rewind.seek(61);
  await pass(1000);
  assert.deepEqual(rewind.playback.choices("audio").list.map((r) => r.name), ["audio2", "audio", "audio3"]);
  assert.deepEqual(Object.keys(engine.got), ["audio2"]);
});

test("a pause late in a long group does not move the end of the seek bar back", async () => {
  const edge = ZERO + 87_000, tracks = { video: [0, 10], audio: [0, 10] };
  const { rewind, pass } = await watching({ ended: false, tracks, interval: 8000 }, { ...LIVE, edge, position: edge - 100 });
  rewind.paused = true;
  await pass(500);
  near(rewind.seekable[1], 87.5);
});

test("after a hole, the groups that a long timeline leaves out are not skipped", () => {
  const of = (groups) => {
    const timeline = new Timeline();
    timeline.add(groups.map((group) => [group * 2000, [group, 0], 0]), true);
    return timeline;
  };
  const newest = Array.from({ length: 300 }, (_, i) => 2000 + i);
  assert.equal(of([0, 1, 2, ...newest]).afterHole(3), 2000);
  assert.equal(of([0, 3, 6, 1002, 1005, ...newest]).afterHole(7), 1000);
  assert.equal(of([0, 3, 6, ...newest]).afterHole(7), 1998);
});

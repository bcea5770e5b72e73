import assert from "node:assert/strict";
import test from "node:test";
import { Unshown } from "../media/unshown.js";
import { Experience } from "../player/experience.js";

/** A player that looks every 20 ms, and has played for two seconds after a start of one. */
function playing() {
  const reports = [], facts = { halt: null, hidden: false, source: "live", starved: false, progress: 0, buffer: 0, dropped: 0 };
  const experience = new Experience((report) => reports.push(report));
  let now = 0;
  const run = (ms, changes = {}, frameEvery = Infinity) => {
    Object.assign(facts, changes);
    for (let passed = 20; passed <= ms; passed += 20) {
      if (passed % frameEvery === 0) facts.progress++;
      experience.update(now += 20, { ...facts });
    }
  };
  run(1000);
  run(2000, {}, 40);
  return {
    run, reports, block: (ms) => { now += ms; },
    states: () => reports.filter(({ e }) => e === "ps").map(({ sta }) => sta).join(""),
    totals: () => (({ bsa, bsda, dfa }) => [bsa, bsda, dfa])(reports.at(-1)),
  };
}

test("a good playback reports its start, and then every ten seconds", () => {
  const p = playing();
  p.run(20_000, {}, 40);
  assert.deepEqual(p.reports.map(({ e, sta, msd }) => [e, sta, msd].join()), ["ps,s,", "ps,p,1020", "t,p,", "t,p,"]);
  assert.deepEqual(p.totals(), [0, 0, 0]);
});

test("a stall is reported while it goes on, with the lowest buffer", () => {
  const p = playing();
  p.run(4000);
  p.run(600, { buffer: 3000 });
  assert.deepEqual(p.reports.slice(2).map(({ sta, bl, bsda }) => [sta, bl, bsda].join()), ["r,0,500", "r,0,2500", "r,0,4500"]);
  p.run(2000);
  assert.equal(p.reports.at(-1).bl, 3000);
  p.run(400, {}, 40);
  assert.deepEqual([p.states(), p.totals()], ["sprp", [1, 6640, 0]]);
});

test("a pause, a seek, a hidden page and another source are no stall, and drop no frames", () => {
  for (const [change, undo] of [[{ halt: "a" }, { halt: null }], [{ halt: "k" }, { halt: null }], [{ hidden: true }, { hidden: false }], [{ source: "run" }, {}]]) {
    const p = playing();
    p.run(5000, { ...change, dropped: 50 });
    p.run(2000, { ...undo, dropped: 90 });
    p.run(10_400, {}, 40);
    assert.deepEqual([p.states().includes("r"), p.states().at(-1), p.totals()], [false, "p", [0, 0, 0]], JSON.stringify(change));
  }
});

test("slides are no stall", () => {
  const p = playing();
  p.run(20_000, {}, 1000);
  const [stalls] = p.totals();
  p.run(60_000, {}, 1000);
  assert.equal(p.totals()[0], stalls);
});

test("a busy page had media, and one that slept had no stall", () => {
  const p = playing();
  p.block(2000);
  p.run(400, {}, 20);
  assert.deepEqual([p.reports[2].sta, p.reports[2].bl, p.totals()], ["r", 2020, [1, 2020, 0]]);
  p.block(60_000);
  p.run(400, {}, 20);
  assert.deepEqual(p.totals(), [1, 2020, 0]);
});

test("video that a narrow line has never let begin is frozen", () => {
  const reports = [], experience = new Experience((report) => reports.push(report));
  for (let now = 0; now <= 6000; now += 250) experience.update(now, { halt: null, hidden: false, source: "", starved: now >= 1000, progress: 0, buffer: 0, dropped: 0 });
  assert.deepEqual([reports.at(-1).sta, reports.at(-1).bsda], ["r", 5000]);
});

test("only frames that came in time count as dropped", () => {
  const dropped = ({ step = 40, lead = 100, every = 3, jump = 0 }) => {
    const unshown = new Unshown();
    unshown.shown(0, 0, 0);
    for (let i = 1; i <= every; i++) unshown.put(i * step - lead, i * step, i * step - lead);
    unshown.shown(every * step - jump, every * step, every * step);
    return unshown.dropped;
  };
  assert.equal(dropped({}), 2);
  assert.equal(dropped({ lead: -10 }), 0, "late");
  assert.equal(dropped({ step: 8 }), 0, "more frames than the display has");
  assert.equal(dropped({ every: 30, jump: 1100 }), 0, "catching up");
});

/** Plays 25 frames a second for 30 s, and returns how many were dropped. The position is 100 ms behind the newest frame.
 * @param {{ arrival?: (pts: number) => number, speed?: number, tick?: number }} how when each frame comes, how many times faster than
 * real time the decoder is, and how often the page is drawn. A key frame comes every 12 s. */
function droppedWhilePlaying({ arrival = (pts) => pts, speed = 5, tick = 20 }) {
  const unshown = new Unshown();
  let next = 0, lead = -Infinity, decoded = 0, shown = -1;
  for (let now = 0; now < 30_000; now++) {
    for (; arrival(next) <= now; next += 40) {
      lead = Math.max(lead, next - now - 100);
      unshown.put(now, next, now + lead);
    }
    const position = now + lead, key = position - position % 12_000;
    decoded = Math.min(Math.max(decoded + speed, key), next - 40, Math.max(position, 0));
    const pts = decoded - decoded % 40;
    if (now % tick === 0 && pts > shown) unshown.shown(now, shown = pts, position);
  }
  return unshown.dropped;
}

test("frames that are skipped to catch up are not dropped", () => {
  const join = (/** @type {number} */ takes) => (/** @type {number} */ pts) => Math.max(pts - 9300, pts * takes / 9300);
  assert.equal(droppedWhilePlaying({ arrival: join(0) }), 0, "a backlog that comes at once");
  assert.equal(droppedWhilePlaying({ arrival: join(1000), speed: 20 }), 0, "a backlog that takes a second");
  assert.equal(droppedWhilePlaying({ arrival: (pts) => (pts > 2000 && pts < 6000 ? 6000 : pts) }), 0, "a stall");
});

test("a device that cannot keep up drops frames, also after a late start", () => {
  for (const arrival of [(/** @type {number} */ pts) => pts, (/** @type {number} */ pts) => Math.max(pts - 9300, 0)]) {
    assert.ok(droppedWhilePlaying({ arrival, speed: 0.5 }) > 250, "a slow decoder");
    assert.ok(droppedWhilePlaying({ arrival, tick: 200 }) > 500, "a slow page");
  }
});

test("frames that are due and not shown are overdue", () => {
  const unshown = new Unshown();
  for (let pts = 0; pts <= 1000; pts += 40) unshown.put(0, pts, 0);
  unshown.shown(0, 160, 160);
  assert.deepEqual([unshown.overdue(160), unshown.overdue(800), unshown.overdue(null)], [0, 600, 0]);
});

import assert from "node:assert/strict";
import process from "node:process";
import test from "node:test";
import { Arrivals } from "../abr/arrivals.js";
import { Download } from "../abr/download.js";
import { bestFirst, bestForSize, within } from "../abr/ladder.js";
import { AdaptiveBitrate } from "../abr/rule.js";
import { AUDIO, draw, simulate } from "./line.mjs";

/** Tune the rule with SEED=1, and leave the default for checking it. */
const SEED = Number(process.env.SEED ?? 70_001), LINES = Number(process.env.SEEDS ?? 40);

/** Asserts that something holds on a share of the lines. */
function onLines(name, share, holds) {
  test(name, (t) => {
    const failed = Array.from({ length: LINES }, (_, i) => SEED + i).filter((seed) => !holds(draw(seed)));
    t.diagnostic(`${LINES - failed.length} of ${LINES}`);
    assert.ok(LINES - failed.length >= share * LINES, `not on ${failed}`);
  });
}

const from = (decisions, second) => decisions.filter(({ at }) => at >= second);
const switches = (decisions) => decisions.filter(({ play }, i) => i > 0 && play !== decisions[i - 1].play).length;
const wide = ({ ladder }) => 2 * (ladder[0].rate + AUDIO);

/** Draws a step below the best, and a capacity that carries it with room but not the next. */
function narrow({ ladder, random }) {
  const step = Math.floor(random(1, ladder.length));
  return [step, random(1.35 * (ladder[step].rate + AUDIO), 0.88 * (ladder[step - 1].rate + AUDIO))];
}

onLines("a wide line plays the best step throughout", 1, (world) => simulate(world, 30, () => wide(world)).every((d) => d.play === 0 && !d.limited));

onLines("a line that narrows settles on the best step that fits", 0.9, (world) => {
  const [step, rate] = narrow(world), decisions = simulate(world, 90, (s) => (s < 10 ? wide(world) : rate));
  return from(decisions, 16)[0].play >= step && from(decisions, 35).every((d) => d.play === step && !d.slow);
});

onLines("a viewer who joins on a narrow line is on a step that fits within 5 s", 0.9, (world) => {
  const [step, rate] = narrow(world);
  return simulate(world, 5, () => rate).at(-1).play >= step;
});

onLines("the best step is back within 20 s, however long the line was narrow", 0.9, (world) => {
  const [, rate] = narrow(world), until = world.random(20, 120);
  return simulate(world, until + 20, (s) => (s < until ? rate : wide(world))).at(-1).play === 0;
});

onLines("any capacity that wavers by a tenth causes few switches", 0.95, (world) => {
  const mean = world.random(world.ladder.at(-1).rate, 1.3 * world.ladder[0].rate) + AUDIO, period = world.random(0.3, 3);
  return switches(from(simulate(world, 120, (s) => mean * (1 + 0.1 * Math.sin(s / period))), 30)) <= 4;
});

onLines("an outage is no reason to step down", 0.95, (world) => {
  const began = world.random(10, 14);
  return switches(simulate(world, 25, (s) => (s > began && s < began + 2 ? 0 : wide(world)))) === 0;
});

for (const [name, share, facts, play] of [
  ["keeps its video on two thirds of its rate", 0.66, {}, 0],
  ["becomes audio alone if gaps would stop the audio", 0.66, { partial: false }, 1],
  ["becomes audio alone on a quarter of its rate", 0.25, {}, 1],
  ["keeps its video for a muted viewer", 0.25, { audible: false }, 0],
]) {
  onLines(`a single rendition ${name}, says why, and recovers`, 0.9, (world) => {
    world.ladder.length = 1;
    const decisions = simulate(world, 60, (s) => (s < 10 || s > 40 ? wide(world) : share * world.ladder[0].rate + AUDIO), () => facts);
    return from(decisions, 25).every((d) => d.at > 40 || d.play === play && d.slow) && !decisions.at(-1).limited;
  });
}

onLines("after a worker's death the source stands in, though not at once, until the step of before is back", 0.95, (world) => {
  const [, rate] = narrow(world), [source, ...rest] = world.ladder, renamed = [source, ...rest.map((s) => ({ ...s, name: `${s.name}b` }))];
  const decisions = simulate(world, 36, () => rate, (s) => ({ ladder: s < 30 ? world.ladder : s < 35 ? [source] : renamed }));
  return from(decisions, 31)[0].play === 1 && from(decisions, 34)[0].play === 0 && from(decisions, 35)[0].play === from(decisions, 29.9)[0].play;
});

onLines("a trial that begins late in a group, after a worker's death, does not pass on a narrow line", 0.95, (world) => {
  const [step, rate] = narrow(world), [source, ...rest] = world.ladder, renamed = [source, ...rest.map((s) => ({ ...s, name: `${s.name}b` }))];
  return [20.6, 23, 24.6, 27, 28.6].every((death) => {
    const decisions = simulate(world, death + 7, () => rate, (s) => ({ ladder: s < death ? world.ladder : s < death + 2.5 ? [source] : renamed }));
    return from(decisions, death).every((d) => d.play >= step || d.at < death + 2.5);
  });
});

/** The longest time in seconds without a new frame of video. */
function longestFreeze(decisions) {
  const moments = decisions.filter(({ shown }, i) => i === 0 || i === decisions.length - 1 || shown > decisions[i - 1].shown);
  return Math.max(...moments.slice(1).map(({ at }, i) => at - moments[i].at));
}

/** Gives a world the ladder of the slow lines, and a key frame every 8 s. */
function longGroups(world) {
  const ladder = [[180, 1000e3], [144, 400e3], [90, 150e3]].map(([height, rate]) => ({ name: `v${height}`, width: 2 * height, height, rate, bitrate: rate }));
  return Object.assign(world, { ladder, group: 8000, key: 0.03 });
}

onLines("with a key frame every 8 s, a step down freezes for at most 1.5 s, and ends on the best step that fits", 0.9, (world) => {
  const narrowed = world.random(10, 18), decisions = simulate(longGroups(world), 60, (s) => (s < narrowed ? wide(world) : 700e3));
  return longestFreeze(from(decisions, narrowed)) <= 1.5 && from(decisions, 40).every((d) => d.play === 1);
});

onLines("with a key frame every 8 s, video is back within 3 s of a pause on a narrow line", 0.9, (world) => {
  const paused = world.random(40, 48), decisions = simulate(longGroups(world), 80, () => 700e3, (s) => ({ paused: s > paused && s < paused + 1 }));
  return longestFreeze(from(decisions, paused + 1)) <= 3 && from(decisions, paused).every((d) => d.play > 0) && decisions.at(-1).play === 1;
});

/** Whether there are trials, and all begin within a second of a key frame. One that passes later freezes while it catches up. */
function triesAtKeyFrames(decisions) {
  const begun = decisions.filter(({ trial }, i) => trial >= 0 && trial !== decisions[i - 1].trial);
  return begun.length > 0 && begun.every(({ at }) => at % 8 < 1);
}

onLines("with a key frame every 8 s, a trial waits for one, however late the worker's first group comes", 0.9, (world) => {
  for (const step of longGroups(world).ladder.slice(1)) step.track = step.name;
  world.workerStart = world.random(1000, 1500);
  const narrowed = world.random(9, 12), decisions = simulate(world, 30, (s) => (s < narrowed ? wide(world) : 700e3));
  return triesAtKeyFrames(decisions);
});

onLines("with a key frame every 8 s, the step that was too much is tried again at one", 0.95, (world) => {
  const narrowed = world.random(10, 18), rate = (s) => (s < narrowed || s > narrowed + 8 ? 1400e3 : 700e3);
  longGroups(world).ladder.pop();
  return triesAtKeyFrames(simulate(world, 60, rate));
});

onLines("a step down that waits for a key frame is dropped when the line recovers", 0.9, (world) => {
  const decisions = simulate(longGroups(world), 20, (s) => (s > 12 && s < 14.5 ? 850e3 : 2 * wide(world)));
  const waited = decisions.some((d) => d.limited && d.play === 0);
  return !waited || decisions.every((d) => d.play === 0);
});

test("the wait between two fetches is not late, unless they overlap", () => {
  for (const over of [true, false]) {
    const video = new Download();
    video.follow({ over, received: 0 });
    video.frame(0, 7900, 5000, false);
    video.follow({ over: false, received: 0 });
    video.frame(600, 8000, 5000, true);
    assert.equal(video.lag, over ? 0 : 500);
  }
});

onLines("a still picture changes nothing, even if it was slow to come", 0.95, (world) => {
  world.still = (pts) => pts % 8000 > 0;
  world.key = (0.35 * 2000) / world.group; // each takes 0.35 s at twice the bitrate
  return simulate(world, 60, () => wide(world)).every((d) => d.play === 0 && !d.limited);
});

/** Lets a worker make all steps but the best. From 10 s on it takes twice as long as it may, and leaves out what it cannot make up. */
function lateWorker(world) {
  for (const step of world.ladder.slice(1)) step.track = step.name;
  return Object.assign(world, { workerLag: (now) => (now < 10_000 ? 0 : Math.min((now - 10_000) / 2, 8000)) });
}

const smallest = ({ ladder }) => [ladder.at(-1).width, ladder.at(-1).height];

onLines("a late worker is left for the source if the line carries that", 0.95, (world) => {
  const decisions = simulate(lateWorker(world), 20, () => wide(world), () => ({ size: smallest(world) }));
  return decisions.some((d) => d.lagging && d.play === 0) && decisions.every((d) => !d.slow);
});

for (const [name, capacity, facts] of [
  ["the line does not carry the source", ({ ladder }) => 1.5 * (ladder.at(-1).rate + AUDIO), (world) => ({ size: smallest(world) })],
  ["the viewer has chosen its rendition", wide, ({ ladder }) => ({ fixed: ladder.length - 1 })],
  ["the browser cannot decode the source", wide, ({ ladder }) => ({ ladder: ladder.slice(1), original: ladder[0] })],
]) {
  onLines(`a late worker is no slow line when ${name}`, 0.9, (world) => {
    const given = facts(lateWorker(world));
    return simulate(world, 40, () => capacity(world), () => given).every((d) => !d.slow && !(d.lagging && (given.fixed || given.original)));
  });
}

onLines("a line that is too slow for a worker's lowest rendition is still blamed", 0.9, (world) => {
  const { ladder } = Object.assign(lateWorker(world), { workerLag: undefined });
  const decisions = simulate(world, 50, (s) => (s < 10 ? wide(world) : 0.6 * ladder.at(-1).rate + AUDIO));
  return from(decisions, 30).every((d) => d.slow) && decisions.every((d) => !d.lagging);
});

test("a transcoder's step of its source's size does not vouch for the source", () => {
  const source = { name: "video", height: 720 }, made = { name: "video.a", track: "video.a", height: 720, bitrate: 2500e3 };
  const steps = [source, { ...source, bitrate: 6000e3 }, { ...made, name: "video.b" }, { ...source, height: 480 }];
  assert.deepEqual(steps.map((step) => within(step, made)), [false, false, true, true]);
});

for (const [name, frames, want] of [
  ["leaves out the skipped end of a group", [[0, 0], [100, 40], [400, 2000], [500, 2040]], 380],
  ["includes the time between slides", [[0, 0], [10, 1000], [1010, 2000]], 2000],
]) {
  test(`progress ${name}`, () => {
    const video = new Arrivals();
    for (const [now, pts] of frames) video.frame(now, pts, 5000, pts % 2000 === 0);
    assert.equal(video.progress, want);
  });
}

for (const [name, arrival] of Object.entries({
  "a stall of a second": (pts) => (pts > 5000 && pts < 6000 ? 6000 : pts),
  "catching up after joining": (pts) => Math.max(pts, 2000 + pts / 2),
  "fragments of two seconds": (pts) => Math.ceil(pts / 2000) * 2000,
  "a clock that drifts": (pts) => pts * 1.005,
})) {
  test(`${name} is no congestion`, () => {
    const rule = new AdaptiveBitrate(), video = new Arrivals(), { ladder } = draw(1);
    for (let now = 0, pts = 0; now < 60_000; now += 100) {
      let bytes = 0;
      for (; arrival(pts) <= now; pts += 40, bytes += 5000) video.frame(arrival(pts), pts, 5000, pts % 2000 === 0);
      assert.equal(rule.decide(now, { ladder, size: [0, 0], bytes, video }).play, 0, `at ${now}`);
    }
  });
}

test("a small player takes the best of the smallest size that fills it", () => {
  const ladder = [[640, 360, 5], [1920, 1080, 40], [640, 360, 8], [1280, 720, 20]].map(([width, height, bitrate]) => ({ width, height, bitrate })).sort(bestFirst);
  const sizes = [[0, 0], [3840, 2160], [1300, 731], [1080, 1920], [320, 180]];
  assert.deepEqual(sizes.map((size) => ladder[bestForSize(ladder, size)].bitrate), [40, 40, 20, 20, 8]);
  assert.equal(bestForSize(ladder.map((step) => ({ ...step, rotation: 90 })), [1080, 1920]), 0);
});

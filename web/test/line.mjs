// A viewer behind a simulated line, for the rule of adaptive bitrate. The relay sends by priority and the newest group first,
// into a queue that keeps the order.

import { Arrivals } from "../abr/arrivals.js";
import { AdaptiveBitrate } from "../abr/rule.js";

const STEP = 10, PACKET = 1200;
export const AUDIO = 96_000;

/** Returns a function that draws numbers from a range. */
export function seeded(seed) {
  let state = Math.imul(seed, 0x9e3779b1);
  return (from, to) => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    return from + (state / 2 ** 32) * (to - from);
  };
}

/** Draws a broadcast and a path. Each step has its true `rate`; a third of the catalogs has no bitrates. */
export function draw(seed) {
  const random = seeded(seed), pick = (...values) => values[Math.floor(random(0, values.length))];
  const declared = pick(0, 1, random(0.9, 1.15)), ladder = [];
  for (let i = pick(2, 3, 4), rate = random(150e3, 400e3), height = 180; i > 0; i--, rate *= random(1.9, 2.8), height *= 1.6) {
    ladder.unshift({ name: `v${i}`, width: Math.round((height * 16) / 9), height: Math.round(height), rate, bitrate: rate * declared });
  }
  return { random, ladder, group: pick(1000, 2000, 2000, 4000), interval: pick(20, 40, 50), key: random(0.05, 0.2), rtt: random(10, 200), queue: random(30, 250), jitter: random(0, 120) };
}

class Subscription {
  arrivals = new Arrivals();
  frames = [];
  /** The timestamp of the newest frame that has arrived. */
  newest = -Infinity;

  constructor(now, step, world) {
    Object.assign(this, { step, world, from: now + world.rtt / 2 + (step.track ? world.workerStart ?? 0 : 0), pts: now - (now % world.group) });
  }

  produce(now) {
    const { group, interval, random } = this.world, key = this.step.height ? this.world.key : 0;
    const made = now - (this.step.track ? this.world.workerLag?.(now) ?? 0 : 0);
    for (; now >= this.from && this.pts <= made; this.pts += interval) {
      if (key && this.world.still?.(this.pts)) continue;
      const first = this.pts % group === 0, bytes = (this.step.rate / 8000) * ((1 - key) * interval * random(0.6, 1.4) + (first ? key * group : 0));
      if (first && key && this.frames.length > 0) {
        if (this.frames[0].pts < now - 400) this.arrivals.missed(now);
        this.frames = [];
      }
      this.frames.push({ pts: this.pts, first, bytes, left: bytes });
    }
  }
}

/** Plays for some seconds on a line of capacity(second) bit/s, and returns each decision with its second as `at`, and the timestamp
 * of the newest frame of video so far as `shown`. A world may have workerLag(now), by which steps with a `track` are made late,
 * workerStart, for how long a subscription to one brings nothing, and still(pts), which leaves frames of video out.
 * No decision is made while facts(second) has `paused`. */
export function simulate(world, seconds, capacity, facts = () => ({})) {
  const rule = new AdaptiveBitrate(), decisions = [], queue = [], flying = [];
  let audio = new Subscription(0, { rate: AUDIO }, world), video, trial, shown = -Infinity, queued = 0, credit = 0, bytes = 0, jitter = 0;
  for (let now = 0; now < seconds * 1000; now += STEP) {
    const rate = capacity(now / 1000) / 8000;
    for (const to of [audio, video, trial].filter(Boolean)) {
      for (to.produce(now); to.frames.length > 0 && queued < rate * world.queue;) {
        const [frame] = to.frames, size = Math.min(frame.left, PACKET), last = (frame.left -= size) === 0;
        if (last) to.frames.shift();
        queue.push({ to, frame, size, last });
        queued += size;
      }
    }
    for (credit = Math.min(credit, PACKET) + rate * STEP; queue[0]?.size <= credit;) {
      const packet = queue.shift();
      credit -= packet.size;
      queued -= packet.size;
      packet.due = now + world.rtt / 2 + jitter;
      flying.push(packet);
    }
    while (flying[0]?.due <= now) {
      const { to, frame, size, last } = flying.shift();
      bytes += size;
      if (last) to.arrivals.frame(now, frame.pts, frame.bytes, frame.first);
      else to.arrivals.receiving(now, frame.pts);
      if (last) to.newest = Math.max(to.newest, frame.pts);
    }
    if (now % 100 > 0) continue;
    if (facts(now / 1000).paused) {
      audio = video = trial = undefined;
      continue;
    }
    audio ??= new Subscription(now, { rate: AUDIO }, world);
    shown = Math.max(shown, video?.newest ?? shown);
    const all = {
      ladder: world.ladder, size: [0, 0], audible: true, partial: true, bytes, audio: audio.arrivals, video: video?.arrivals, trial: trial?.arrivals, ...facts(now / 1000),
    };
    const decision = rule.decide(now, all), before = [video, trial];
    const steps = [all.ladder[decision.play], decision.check ?? all.ladder[decision.trial]];
    [video, trial] = steps.map((step) => step && (before.find((s) => s?.step === step) ?? new Subscription(now, step, world)));
    decisions.push({ at: now / 1000, shown, ...decision });
    [bytes, jitter] = [0, world.random(0, world.jitter)];
  }
  return decisions;
}

// What others send is bytes of any kind: players refuse it or make something sound of it, at once.

import assert from "node:assert/strict";
import test from "node:test";
import { read } from "../media/catalog.js";
import { samplesOf } from "../media/samples.js";
import { fragment, head } from "./boxes.mjs";

const ROUNDS = Number(process.env.FUZZ_ROUNDS ?? 3000), SEED = Number(process.env.FUZZ_SEED ?? Date.now() % 1e9);

/** Numbers below n, the same again for the same seed. */
function dice(seed) {
  let state = seed;
  return (n) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((state / 2 ** 32) * n);
  };
}

/** Changes, cuts and repeats some bytes. */
function spoil(bytes, roll) {
  let out = Buffer.from(bytes);
  for (let changes = 1 + roll(4); changes > 0 && out.length > 0; changes--) {
    const at = roll(out.length), n = 1 + roll(8);
    switch (roll(4)) {
      case 0: out[at] = roll(256); break;
      case 1: out.subarray(at, at + n).fill([0, 0xff][roll(2)]); break;
      case 2: out = out.subarray(0, at); break;
      default: out = Buffer.concat([out.subarray(0, at + n), out.subarray(at)]);
    }
  }
  return new Uint8Array(out);
}

function each(sound) {
  const roll = dice(SEED);
  for (let i = 0; i < ROUNDS; i++) sound(roll, `round ${i} of FUZZ_SEED=${SEED}`);
}

test("frames of tracks", () => {
  each((roll, round) => {
    const rendition = { container: ["cmaf", "legacy"][roll(2)], kind: "video", timescale: 90_000 };
    const payload = spoil(rendition.container === "cmaf" ? fragment() : [0x83, 0x82, 0xeb, 0xf5, 1, 2], roll);
    let samples;
    try {
      samples = samplesOf(rendition, payload, roll(2) === 0);
    } catch {
      return; // the group is given up
    }
    assert.ok(samples.reduce((sum, { data }) => sum + data.length, 0) <= payload.length, round);
    for (const { pts, key, data } of samples) {
      assert.ok(Number.isSafeInteger(pts) && typeof key === "boolean" && data.length > 0 && data.buffer === payload.buffer, round);
    }
  });
});

const VALUES = [null, undefined, 0, -1, 1e300, NaN, "", "x", "zz", [], {}, true, "é".repeat(9)];

/** Puts something else in the place of a value somewhere. */
function replace(value, roll) {
  const keys = value !== null && typeof value === "object" ? Object.keys(value) : [];
  if (keys.length === 0 || roll(4) === 0) return VALUES[roll(VALUES.length)];
  const key = keys[roll(keys.length)];
  return Object.assign(value, { [key]: replace(value[key], roll) });
}

test("catalogs", (t) => {
  t.mock.method(console, "warn", () => {});
  each((roll, round) => {
    const init = roll(2) === 0 ? head() : spoil(head(), roll);
    const whole = {
      video: { renditions: {
        a: { codec: "avc1.64001e", description: "0164", codedWidth: 640, codedHeight: 360, jitter: 10, container: { kind: "cmaf", init: Buffer.from(init).toString("base64") } },
        b: { codec: "avc3.64001e", codedHeight: 180 },
      } },
      audio: { renditions: { c: { codec: "opus", sampleRate: 48_000, numberOfChannels: 2 } } },
      clock: { wall: 1, timescale: 1_000_000 },
    };
    let catalog;
    try {
      catalog = read(replace(whole, roll));
    } catch (err) {
      assert.ok(err instanceof TypeError, `${round}: ${err}`); // it is no object
      return;
    }
    assert.ok(catalog.wall === null || Number.isFinite(catalog.wall), round);
    for (const r of [...catalog.video, ...catalog.audio]) {
      for (const n of [r.width, r.height, r.sampleRate, r.channels, r.hold]) assert.ok(Number.isFinite(n) && n >= 0, `${round}: ${JSON.stringify(r)}`);
      assert.ok(typeof r.codec === "string" && typeof r.label === "string" && r.timescale > 0 && r.hold <= 10_000, round);
      assert.ok(r.description === undefined || r.description instanceof Uint8Array, round);
    }
  });
});

import assert from "node:assert/strict";
import { test } from "node:test";

import { Broadcast } from "../broadcast.js";
import { read } from "../media/catalog.js";
import { samplesOf } from "../media/samples.js";
import { Packager } from "../publish/packager.js";

const WALL = Date.UTC(2026, 0, 1);
const AVCC = new Uint8Array([1, 0x42, 0xc0, 0x1e, 0xff, 0xe1, 0, 1, 0x67, 1, 0, 1, 0x68]);
const PICTURE = /** @type {const} */ ({ kind: "video", codec: "avc1.42c01e", timescale: 90_000, description: AVCC, width: 640, height: 360, framerate: 30 });
const SOUND = /** @type {const} */ ({ kind: "audio", codec: "opus", timescale: 48_000, sampleRate: 48_000, channels: 2 });

/** Records all that is published, by track. */
function studio() {
  const broadcast = new Broadcast("cam"), tracks = {}, make = broadcast.track.bind(broadcast);
  broadcast.track = (name, info) => {
    const track = make(name, info), groups = tracks[name] = [], begin = track.group.bind(track);
    track.group = (sequence) => {
      const group = begin(sequence);
      groups.push(group);
      return group;
    };
    return track;
  };
  const packager = new Packager(broadcast, WALL, "de");
  const newest = (name) => JSON.parse(new TextDecoder().decode(tracks[name].at(-1).frames[0].payload));
  return { packager, tracks, newest, sequences: (name) => tracks[name].map((g) => g.sequence) };
}

const picture = (time, key) => ({ time, key, data: new Uint8Array([key ? 0x65 : 0x41, time % 251]) });
const sound = (time) => ({ time, key: true, data: new Uint8Array([0xfc, time % 251]) });

test("groups of sound begin where those of the pictures do", () => {
  const { packager, tracks, newest, sequences } = studio();
  packager.begin(SOUND, PICTURE);
  for (let ms = 0; ms < 4000; ms += 20) {
    if (ms > 100 && ms % 40 === 0) packager.picture(picture(ms * 1000, (ms - 120) % 2000 === 0));
    packager.sound(sound(ms * 1000));
  }
  packager.close();
  assert.deepEqual([sequences("video"), sequences("audio")], [[1, 2], [1, 2]]);
  const { video: [v], audio: [a], wall } = read(newest("catalog.json"));
  assert.deepEqual([v.codec, v.width, v.height, v.timescale, [...v.description]], ["avc1.42c01e", 640, 360, 90_000, [...AVCC]]);
  assert.deepEqual([a.codec, a.sampleRate, a.channels, a.hold, wall], ["opus", 48_000, 2, 40, WALL]);
  const play = (rendition, name) => tracks[name].map((g) => g.frames.flatMap(({ payload }, i) => samplesOf(rendition, payload, i === 0)));
  const pictures = play(v, "video"), sounds = play(a, "audio");
  assert.deepEqual(pictures[1][0], { pts: 2_120_000, key: true, data: picture(2_120_000, true).data });
  assert.equal(pictures[0].length, 50);
  assert.equal(sounds[0][0].pts, 120_000);
  assert.deepEqual(sounds.flat().map(({ pts }) => pts), Array.from({ length: 194 }, (_, i) => 120_000 + i * 20_000));
  assert.deepEqual(tracks.audio[0].frames[1].timestamp, 0.16 * 48_000);
  assert.deepEqual(newest("catalog"), { version: 1, isComplete: true, tracks: [] });
});

test("sound alone has a group a second", () => {
  const { packager, sequences, newest } = studio();
  packager.begin(SOUND);
  for (let ms = 0; ms < 2500; ms += 20) packager.sound(sound(ms * 1000));
  assert.deepEqual(sequences("audio"), [1, 2, 3]);
  assert.equal(newest("catalog.json").video, undefined);
});

test("sound does not wait for pictures that never come", () => {
  const { packager, sequences } = studio();
  packager.begin(SOUND, PICTURE);
  for (let ms = 0; ms < 4500; ms += 20) packager.sound(sound(ms * 1000));
  assert.deepEqual(sequences("audio"), [1, 2]);
});

test("a picture of another size gets another track, and ends the old one when it begins", () => {
  const { packager, tracks, newest } = studio();
  packager.begin(PICTURE);
  packager.picture(picture(0, true));
  packager.begin(PICTURE); // the same again
  packager.begin({ ...PICTURE, width: 360, height: 640 });
  assert.deepEqual(newest("catalog").tracks.map(({ name, width }) => [name, width]), [["video2", 360]]);
  assert.equal(tracks.video[0].over, false);
  packager.picture(picture(1000, false)); // nobody could decode it
  assert.equal(tracks.video2.length, 0);
  packager.picture(picture(2000, true));
  assert.deepEqual([tracks.video[0].over, tracks.video2[0].sequence], [true, 2]);
});

test("times never go back", () => {
  const { packager, tracks } = studio();
  packager.begin(PICTURE);
  for (const time of [0, 33_000, 32_000, 66_000]) packager.picture(picture(time, time === 0));
  const times = tracks.video[0].frames.map(({ timestamp }) => timestamp);
  assert.deepEqual(times, [1, 2970, 2971, 5940]);
});

test("the catalog follows the source's clock", () => {
  const { packager, tracks, newest } = studio();
  packager.begin(PICTURE);
  packager.correct(WALL + 5);
  assert.equal(tracks["catalog.json"].length, 1);
  packager.correct(WALL + 50);
  assert.equal(read(newest("catalog.json")).wall, WALL + 50);
  assert.equal(read({ sync: newest("catalog.json").sync }).wall, WALL, "the clock of sync has changed");
});

test("the catalogs state the language, and the interval of groups", () => {
  const { packager, newest } = studio();
  packager.begin(SOUND);
  const { audio, sync } = newest("catalog.json");
  assert.deepEqual([audio.renditions.audio.lang, newest("catalog").tracks[0].lang, sync.interval], ["de", "de", 2100]);
});

test("there is no catalog before there are tracks", () => {
  const { packager, sequences } = studio();
  packager.correct(WALL + 60_000);
  packager.begin(SOUND, PICTURE);
  assert.deepEqual(sequences("catalog.json"), [0]);
});

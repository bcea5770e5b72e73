import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";

Object.assign(globalThis, { VideoEncoder: class {}, AudioEncoder: class {} });
const { missing, open, release } = await import("../publish/source.js");

/** What a browser answers to each question for devices: a stream, or the name of an error. */
let answers, asked;

beforeEach(() => {
  globalThis.isSecureContext = true;
  asked = [];
  const ask = async (constraints) => {
    asked.push(constraints);
    const answer = answers.shift();
    if (typeof answer === "string") throw Object.assign(new Error("no"), { name: answer });
    return answer;
  };
  Object.defineProperty(globalThis, "navigator", { configurable: true, value: { mediaDevices: { getUserMedia: ask, getDisplayMedia: ask } } });
});

test("words for what is refused", async () => {
  for (const [kind, name, words] of /** @type {const} */ ([
    ["camera", "NotAllowedError", /does not let this page use the camera/],
    ["screen", "NotAllowedError", /No screen was chosen/],
    ["camera", "NotReadableError", /Another program uses the camera/],
    ["camera", "AbortError", /The camera does not work: no/],
  ])) {
    answers = [name];
    await assert.rejects(open(kind, 720), words);
  }
  answers = ["NotFoundError", "NotFoundError"];
  await assert.rejects(open("camera", 720), /This device has no camera/);
});

test("a camera without a microphone", async () => {
  const stream = {};
  answers = ["NotFoundError", stream];
  assert.equal(await open("camera", 360), stream);
  assert.deepEqual(asked[1], { video: { width: { ideal: 640 }, height: { ideal: 360 }, frameRate: { ideal: 30 } } });
});

test("a page over plain HTTP", async () => {
  globalThis.isSecureContext = false;
  assert.match(missing(), /over HTTPS/);
  await assert.rejects(open("camera", 720), /over HTTPS/);
  assert.deepEqual(asked, []);
});

test("the audio session allows a microphone until the last capture ends", async () => {
  const session = navigator.audioSession = { type: "playback" };
  answers = [{ getTracks: () => [] }, { getTracks: () => [] }, "NotAllowedError"];
  const asking = open("camera", 360);
  assert.equal(session.type, "play-and-record");
  const first = await asking, second = await open("camera", 360);
  await assert.rejects(open("camera", 360));
  release(first);
  release(first);
  assert.equal(session.type, "play-and-record");
  release(second);
  assert.equal(session.type, "playback");
});

import assert from "node:assert/strict";
import test from "node:test";
import { alike, read } from "../media/catalog.js";
import { audioLabels } from "../media/metadata.js";

const video = (fields) => read({ video: { renditions: { v: { codec: "vp8", ...fields } } } }).video[0];

test("the decoder gets the aspect and colour that the browser takes", () => {
  globalThis.VideoColorSpace = class {
    constructor({ transfer }) {
      if (transfer !== "pq") throw new TypeError("unknown transfer");
    }
  };
  const display = { displayAspectWidth: 16, displayAspectHeight: 9, colorSpace: { transfer: "pq" } };
  assert.deepEqual(video(display).display, display);
  assert.deepEqual(video({ displayAspectWidth: 16, colorSpace: { transfer: "new" } }).display, {});
  assert.ok(!alike(video(display), video({})));
});

test("the audio menu names languages", () => {
  const entries = [{ language: "en" }, { language: "de" }, { language: "de" }, { language: "en", label: "Stadium" }, { language: "?" }, {}];
  const renditions = Object.fromEntries(entries.map((entry, i) => [`a${i}`, { codec: "opus", ...entry }]));
  assert.deepEqual(audioLabels(read({ audio: { renditions } }).audio), ["English", "Deutsch (a1)", "Deutsch (a2)", "Stadium", "?", "a5"]);
});

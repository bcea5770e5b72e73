import assert from "node:assert/strict";
import test from "node:test";
import { repaired } from "../publish/avcc.js";

const bytes = (hex) => new Uint8Array(Buffer.from(hex.replaceAll(" ", ""), "hex"));
const sound = "01 42c01e ff e1 0006 6742c01e8c8d 01 0004 68ce3c80";

test("doubled headers are removed", () => {
  assert.deepEqual(repaired(bytes("01 42c01e ff e1 0007 676742c01e8c8d 01 0005 6868ce3c80")), bytes(sound));
});

test("profile and level are those of the SPS", () => {
  assert.deepEqual(repaired(bytes("01 6742c0 ff e1 0007 676742c01e8c8d 01 0005 6868ce3c80")), bytes(sound));
});

test("a sound record stays, also with a PPS that begins with equal bytes", () => {
  for (const hex of [sound, "01 42c01e ff e1 0006 6742c01e8c8d 01 0004 68683c80"]) assert.deepEqual(repaired(bytes(hex)), bytes(hex));
});

test("a record that is cut off stays", () => {
  for (const hex of ["", "01 42", "01 42c01e ff e1 0020 676742"]) assert.deepEqual(repaired(bytes(hex)), bytes(hex));
});

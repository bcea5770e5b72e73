import assert from "node:assert/strict";
import test from "node:test";
import { withRecoveryPoint } from "../media/recovery.js";

test("the recovery point is framed as the rendition's other NAL units are", () => {
  const marked = (codec, description) => withRecoveryPoint(Uint8Array.of(0xaa), { codec, description })?.reduce((hex, b) => hex + b.toString(16).padStart(2, "0"), "");
  assert.equal(marked("avc1.64001e", Uint8Array.of(1, 0x64, 0, 0x1e, 0xff)), "00000005060601c480aa");
  assert.equal(marked("avc1.64001e", Uint8Array.of(1, 0x64, 0, 0x1e, 0xfd)), "0005060601c480aa");
  assert.equal(marked("avc3.64001e"), "00000001060601c480aa");
  assert.equal(marked("hvc1.1.6.L93.B0"), undefined);
});

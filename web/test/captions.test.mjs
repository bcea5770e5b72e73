import assert from "node:assert/strict";
import { test } from "node:test";
import { declaredChannels } from "../captions/channels.js";
import { EmbeddedCaptions } from "../captions/embedded.js";
import { pairsOf } from "../captions/sei.js";

const avc = () => ({ kind: "video", codec: "avc1.64001e", description: Uint8Array.of(1, 0, 0, 0, 0xff) });
const ROLL_UP = [0x14, 0x25], RETURN = [0x14, 0x2d], ERASE = [0x14, 0x2c], TEXT = [0x14, 0x2a];
const spell = (text) => text.match(/..?/g).map((two) => [two.charCodeAt(0), two.charCodeAt(1) || 0]);

function message(pairs, field = 0) {
  const data = [0xb5, 0, 0x31, ...Buffer.from("GA94"), 3, 0x40 | pairs.length, 0xff, ...pairs.flatMap((pair) => [0xfc | field, ...pair]), 0xff];
  return [4, data.length, ...data, 0x80];
}

const prefixed = (unit) => Uint8Array.of(0, 0, 0, unit.length, ...unit);
const frame = (ms, pairs, key = false, field = 0) => [{ pts: ms * 1000, key, data: prefixed([6, ...message(pairs, field)]) }];

async function open() {
  const captions = new EmbeddedCaptions();
  await captions.load();
  const at = (ms, channel = "CC1") => {
    captions.shown(ms);
    return captions.lines(channel).map((line) => line.text).join("|");
  };
  return { captions, at };
}

test("pairs are found in H.264 and H.265, after lengths and start codes, behind escaped messages", () => {
  const sei = [5, 3, 0, 0, 3, 1, ...message([[0xc1, 0xc2], [0x80, 0x80]], 1)], want = [[1, 0x41, 0x42]];
  assert.deepEqual(pairsOf(avc(), prefixed([6, ...sei])), want);
  assert.deepEqual(pairsOf({ codec: "avc3.64001e" }, Uint8Array.of(0, 0, 0, 1, 9, 16, 0, 0, 1, 6, ...sei, 0, 0, 1, 0x65, 1)), want);
  assert.deepEqual(pairsOf({ codec: "hvc1.1.6.L93", description: new Uint8Array(23).fill(3) }, prefixed([39 << 1, 1, ...sei])), want);
  assert.deepEqual(pairsOf(avc(), prefixed([1, ...sei])), []);
  for (let n = 0; n < sei.length; n++) assert.ok(pairsOf(avc(), prefixed([6, ...sei]).subarray(0, n)).length <= 1);
});

test("B-frames are decoded in presentation order, and once across a switch to another frame rate", async () => {
  const { captions, at } = await open(), high = avc(), low = avc(), pairs = [ROLL_UP, ...spell("abcdefghijklmn")];
  for (const i of [0, 3, 1, 2, 6]) captions.put(high, frame(40 * i, [pairs[i]], i === 0)); // cut short before 4 and 5
  assert.equal(at(40), "ab");
  assert.equal(at(120), "abcdef");
  for (const i of [1, 3, 5, 7]) captions.put(low, frame(40 * i, pairs.slice(i - 1, i + 1), i === 1));
  assert.equal(at(280), "abcdefghijklmn");
});

test("lines roll up, are erased, come back with a seek, and time out", async () => {
  const { captions, at } = await open(), r = avc();
  ["one", "two", "three"].forEach((text, i) => captions.put(r, frame(1000 * i, [ROLL_UP, RETURN, ...spell(text)], true)));
  captions.put(r, frame(30_000, [ERASE]));
  assert.deepEqual([2000, 30_000, 1000, 20_000].map((ms) => at(ms)), ["two|three", "", "one|two", ""]);
});

test("a caption outlasts a pause, but not its publisher", async () => {
  const { captions, at } = await open(), r = avc();
  captions.put(r, frame(0, [ROLL_UP, ...spell("stays")], true));
  for (const [pts, want] of [[1000, "stays"], [1000, "stays"], [1010, ""]]) {
    captions.put(r, frame(pts, [], true));
    assert.equal(at(1500), want);
    captions.interrupt();
  }
});

test("half a caption, XDS, the text service and other channels are not shown", async () => {
  const { captions, at } = await open();
  captions.put(avc(), frame(0, [[0x14, 0x70], ...spell("half"), ROLL_UP, ...spell("ab"), [1, 3], ...spell("title"), [0x0f, 1], ROLL_UP, ...spell("cd"),
    TEXT, ...spell("text"), [0x1c, 0x25], ...spell("four")], true, 1));
  assert.deepEqual([...captions.channels.keys()], ["CC3", "CC4"]);
  assert.deepEqual(["CC1", "CC3", "CC4"].map((channel) => at(0, channel)), ["", "abcd", "four"]);
});

test("captions go on after data at which the library throws", async (t) => {
  const { captions, at } = await open(), r = avc(), warn = t.mock.method(console, "warn", () => {});
  t.mock.method(console, "log", () => {});
  for (let i = 0; i < 4; i++) captions.put(r, frame(i, [ROLL_UP, ...spell("x".repeat(30)), [0x17, 0x23]], true));
  captions.put(r, frame(5, [ROLL_UP, ...spell("again")]));
  assert.equal(at(5), "again");
  assert.equal(warn.mock.callCount(), 1);
});

test("a catalog declares channels and languages", () => {
  const scheme = "urn:scte:dash:cc:cea-608:2015";
  assert.deepEqual(declaredChannels([null, { scheme, value: "CC1=eng;CC3=und;CC9=x" }]), [["CC1", "eng"], ["CC3", ""]]);
  for (const bad of [undefined, "CC1", [{ scheme, value: 1 }], [{ scheme: "other", value: "CC1=eng" }]]) assert.deepEqual(declaredChannels(bad), []);
});

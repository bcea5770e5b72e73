import assert from "node:assert/strict";
import test from "node:test";
import { stateOf } from "../player/state.js";
import { fill, WORDS } from "../player/words.js";

const NOW = 10_000, nothing = { chosen: true, linked: null, announced: null, obstacle: null, denial: null };

test("each state has its facts, and words", () => {
  for (const [want, facts] of [
    ["unset", { chosen: false }],
    ["connecting", {}],
    ["connecting", { linked: NOW - 100 }],
    ["reconnecting", { played: true }],
    ["full", { obstacle: "full", linked: NOW - 100 }], // the next attempt has not been refused yet
    ["offline", { obstacle: "full", linked: 0 }],
    ["forbidden", { linked: 0, denial: "forbidden" }],
    ["buffering", { linked: 0, announced: NOW - 100 }],
    ["buffering", { linked: 0, announced: 0, tracks: true }],
    ["empty", { linked: 0, announced: 0 }],
    ["live", { flows: true, obstacle: "unreachable" }],
    ["unsupported", { flows: true, unsupported: true }], // its audio plays
    ["ended", { linked: 0, ended: true }],
    ["unreachable", { ended: true, obstacle: "unreachable" }],
    ["paused", { paused: true, flows: true }],
  ]) {
    assert.equal(stateOf(NOW, { ...nothing, ...facts }), want, JSON.stringify(facts));
    assert.ok(WORDS[want]);
  }
});

test("a value is put in as text", () => {
  assert.equal(fill("{name} {other}", { name: "$& {position}", position: 3 }), "$& {position} {other}");
});

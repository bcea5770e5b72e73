import assert from "node:assert/strict";
import test from "node:test";
import { SharedMediaSession } from "../player/mediasession.js";

globalThis.document = { title: "The page" };
globalThis.MediaMetadata = class {
  constructor(fields) { Object.assign(this, fields); }
};

const heard = { state: "live", audible: true, webAudio: true };

function setUp() {
  const session = {
    metadata: null, playbackState: "none", handlers: {},
    setActionHandler(action, handler) {
      if (action === "stop") throw new TypeError("unknown action");
      this.handlers[action] = handler;
    },
    setPositionState(position) { this.position = position; },
  };
  const anchor = { state: "stopped", play(_, paused) { this.state = paused ? "paused" : "playing"; }, stop() { this.state = "stopped"; } };
  const actions = () => Object.keys(session.handlers).filter((action) => session.handlers[action]);
  return { session, anchor, actions, shared: new SharedMediaSession(session, anchor) };
}

const playerOf = (fields) => ({
  title: "", poster: "", paused: false, currentTime: 30, duration: Infinity, seekable: { length: 0 },
  play() { this.paused = false; }, pause() { this.paused = true; }, ...fields,
});

test("a player has the session from when it is heard, through pauses, until it is muted or over", () => {
  for (const end of [{ audible: false }, { state: "ended" }, { state: "expired" }]) {
    const { session, anchor, actions, shared } = setUp(), player = playerOf();
    shared.update(player, { ...heard, state: "connecting" });
    assert.equal(session.playbackState, "none");
    shared.update(player, heard);
    assert.deepEqual([session.playbackState, session.metadata.title, anchor.state, actions()], ["playing", "The page", "playing", ["play", "pause"]]);
    assert.deepEqual(session.position, { duration: Infinity, position: 0 });
    session.handlers.pause();
    shared.update(player, { ...heard, state: "paused" });
    assert.deepEqual([session.playbackState, anchor.state], ["paused", "paused"]);
    session.handlers.play();
    shared.update(player, { ...heard, state: "buffering", webAudio: false });
    assert.deepEqual([session.playbackState, anchor.state], ["playing", "stopped"]);
    shared.update(player, { ...heard, ...end });
    assert.deepEqual([session.playbackState, session.metadata, session.position, actions()], ["none", null, undefined, []]);
  }
});

test("of two players, the one that became audible last has the session", () => {
  const { session, shared } = setUp(), a = playerOf({ title: "A" }), b = playerOf({ title: "B" });
  const titleAfter = (...players) => {
    for (const player of players) shared.update(player, { ...heard, state: player.paused ? "paused" : "live" });
    return session.metadata.title;
  };
  assert.equal(titleAfter(a, b, a), "B");
  a.pause();
  assert.equal(titleAfter(a, b), "B");
  a.play();
  assert.equal(titleAfter(a, b), "A");
  shared.release(b);
  assert.equal(titleAfter(a), "A");
  assert.equal(titleAfter(b, a), "B");
  shared.release(b);
  assert.equal(titleAfter(a), "A");
});

test("a recording can be sought", () => {
  const { session, actions, shared } = setUp(), player = playerOf({ seekable: { length: 1 } });
  shared.update(player, heard);
  assert.deepEqual(actions(), ["play", "pause", "seekbackward", "seekforward"]);
  session.handlers.seekbackward({});
  session.handlers.seekforward({ seekOffset: 3 });
  assert.equal(player.currentTime, 23);
  player.duration = 20;
  shared.update(player, { ...heard, state: "replay" });
  assert.deepEqual(session.position, { duration: 20, position: 20 });
  session.handlers.seekto({ seekTime: 5 });
  assert.equal(player.currentTime, 5);
});

test("the page's own metadata stays", () => {
  const { session, shared } = setUp(), player = playerOf(), own = session.metadata = { title: "Mine" };
  shared.update(player, heard);
  shared.release(player);
  assert.equal(session.metadata, own);
});

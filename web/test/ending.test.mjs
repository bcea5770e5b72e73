import assert from "node:assert/strict";
import { test } from "node:test";

import { Film } from "../media/film.js";
import { Session, Track } from "../moq.js";
import { calm } from "./clock.mjs";

globalThis.document = { hidden: false };

/** A film that plays a live broadcast. The test holds its announcements and each subscription to its catalog. */
async function watching(t) {
  t.mock.timers.enable({ apis: ["setInterval"] }); // on a slow machine, the film would otherwise ask its engine, which is only a stub
  const announcements = new TransformStream(), writer = announcements.writable.getWriter();
  const catalogs = [], left = new AbortController();
  t.mock.method(Session.prototype, "setup", async () => {});
  t.mock.method(Session.prototype, "announced", (name) => name === "cam" ? announcements.readable : []);
  t.mock.method(Session.prototype, "subscribe", async () => {
    const catalog = { subscribed: true, track: new Track(1000, () => { catalog.subscribed = false; }) };
    catalogs.push(catalog);
    return catalog.track;
  });
  const transport = { closed: new Promise(() => {}), incomingUnidirectionalStreams: new ReadableStream(), incomingBidirectionalStreams: new ReadableStream() };
  const film = new Film({ restart() {}, forget() {}, close() {} });
  film.play({ transport, signal: left.signal, idle() {} }, "cam");
  t.after(() => {
    left.abort();
    film.close();
  });
  async function announce(live) {
    await writer.write({ name: "", live });
    await calm();
  }
  async function endCatalog(cause) {
    catalogs[0].track.end(cause);
    await calm();
  }
  await announce(true);
  return { film, catalogs, announce, endCatalog, left };
}

// The end of a track and the end of an announcement travel on different streams, so either can arrive first.
for (const [what, cause, interrupted] of [["finishes", undefined, false], ["breaks off", new Error("reset"), true]]) {
  test(`the catalog ${what}, and then the announcement ends`, async (t) => {
    const { film, announce, endCatalog } = await watching(t);
    await endCatalog(cause);
    await announce(false);
    assert.deepEqual([film.ended, film.interrupted !== null], [true, interrupted]);
  });

  test(`the announcement ends, and then the catalog ${what}`, async (t) => {
    const { film, catalogs, announce, endCatalog } = await watching(t);
    await announce(false);
    await endCatalog(cause);
    assert.deepEqual([film.ended, film.interrupted !== null, catalogs.length], [true, interrupted, 1]);
  });
}

test("a catalog that outlasts its announcement is left when the next publisher comes", async (t) => {
  const { film, catalogs, announce } = await watching(t);
  await announce(false);
  await announce(true);
  assert.deepEqual(catalogs.map((c) => c.subscribed), [false, true]);
  await announce(false);
  assert.notEqual(film.interrupted, null);
});

test("a catalog that outlasts its announcement is left with the link", async (t) => {
  const { film, catalogs, announce, left } = await watching(t);
  await announce(false);
  left.abort();
  await calm();
  assert.deepEqual([catalogs[0].subscribed, film.interrupted !== null], [false, true]);
});

import assert from "node:assert/strict";
import test from "node:test";
import { Backlog } from "../media/backlog.js";

/** Pictures of 100 ms each, a key frame every second. */
const film = (from, to, size = 1) => Array.from({ length: to - from }, (_, i) => (
  { pts: (from + i) * 100_000, key: (from + i) % 10 === 0, data: new Uint8Array(size) }
));

function holding(samples) {
  const backlog = new Backlog();
  for (const sample of samples) backlog.push(sample);
  return backlog;
}

test("decoding begins with a key frame", () => {
  const backlog = holding(film(5, 12));
  assert.equal(backlog.length, 2);
  assert.equal(backlog.next.pts, 1_000_000);
  backlog.shift();
  backlog.restart();
  assert.equal(backlog.length, 0, "no key frame waits");
  backlog.push(film(12, 13)[0]);
  assert.equal(backlog.length, 0);
  backlog.push(film(20, 21)[0]);
  assert.equal(backlog.next.pts, 2_000_000);
});

test("a slow decoder goes on with the newest key frame that is due", () => {
  const backlog = holding(film(0, 35));
  backlog.catchUp(2900);
  assert.equal(backlog.next.pts, 2_000_000);
  backlog.catchUp(2900);
  assert.equal(backlog.length, 15);
  assert.equal(backlog.dropped, 20);
});

test("pictures that nobody takes are bounded in number and in bytes", () => {
  const many = holding(film(0, 5000));
  assert.ok(many.length <= 600, `${many.length} wait`);
  assert.equal(many.next.key, true);
  const large = holding(film(0, 100, 1 << 20));
  assert.ok(large.length <= 32, `${large.length} MiB wait`);
  assert.equal(large.next.key, true);
  const endless = holding(film(0, 2000).map((s, i) => ({ ...s, key: i === 0 })));
  assert.ok(endless.length <= 600, "a group without end");
  endless.push(film(10, 11)[0]);
  assert.equal(endless.length, 1, "begins again with the next key frame");
});

test("leading pictures are left out where decoding begins, and only there", () => {
  const group = (key) => [key, key - 2, key - 1, key + 3].map((pts) => ({ pts: pts * 1000, key: pts === key, data: new Uint8Array(1) }));
  const order = (backlog) => Array.from({ length: backlog.length }, () => backlog.shift().pts / 1000);
  const samples = [...group(10), ...group(20), ...group(30)];
  assert.deepEqual(order(holding(samples)), [10, 13, 20, 18, 19, 23, 30, 28, 29, 33]);
  const late = holding(samples);
  late.catchUp(25);
  assert.deepEqual(order(late), [20, 23, 30, 28, 29, 33]);
  assert.equal(late.dropped, 6);
});

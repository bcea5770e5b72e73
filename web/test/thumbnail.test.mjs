import assert from "node:assert/strict";
import test from "node:test";

import { Thumbnail } from "../player/thumbnail.js";

function setUp() {
  const images = [], changes = [];
  const thumbnail = new Thumbnail(() => changes.push(1), () => {
    images.push({ removeAttribute(name) { delete this[name]; } });
    return images.at(-1);
  });
  return { thumbnail, images, changes };
}

test("a thumbnail is requested once, and shown only when it has loaded", () => {
  const { thumbnail, images, changes } = setUp();
  assert.equal(thumbnail.show(""), "");
  assert.equal(images.length, 0);
  assert.deepEqual([thumbnail.show("a.jpg"), thumbnail.show("a.jpg")], ["", ""]);
  assert.deepEqual(images.map(({ src, fetchPriority }) => [src, fetchPriority]), [["a.jpg", "low"]]);
  images[0].onload();
  assert.equal(changes.length, 1);
  assert.equal(thumbnail.show("a.jpg"), "a.jpg");
});

test("the first frame cancels the request", () => {
  const { thumbnail, images } = setUp();
  thumbnail.show("a.jpg");
  assert.equal(thumbnail.show(""), "");
  assert.deepEqual([images[0].src, images[0].onload], [undefined, null]);
});

test("another stream never shows the thumbnail of the last one", () => {
  const { thumbnail, images } = setUp();
  thumbnail.show("a.jpg");
  images[0].onload();
  assert.equal(thumbnail.show("b.jpg"), "");
  images[1].onload();
  assert.equal(thumbnail.show("b.jpg"), "b.jpg");
});

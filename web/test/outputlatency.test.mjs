import assert from "node:assert/strict";
import test from "node:test";
import { outputLatency } from "../media/outputlatency.js";

const firefox = (system) => `Mozilla/5.0 (${system}; rv:153.0) Gecko/20100101 Firefox/153.0`;
const chromium = "Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36";
const unreadable = { get outputLatency() { throw new Error("the page would freeze"); } }, headphones = { outputLatency: 0.2 };

test("Firefox on Linux is never asked for its output latency", () => {
  for (const system of ["X11; Linux x86_64", "X11; Ubuntu; Linux aarch64", "X11; FreeBSD amd64"]) {
    for (const running of [0, 2, 3600]) assert.equal(outputLatency(unreadable, running, firefox(system)), 0.025);
  }
});

test("Firefox on other systems is asked once the device is open", () => {
  for (const system of ["Windows NT 10.0; Win64; x64", "Macintosh; Intel Mac OS X 10.15", "Android 15; Mobile"]) {
    assert.equal(outputLatency(unreadable, 1.9, firefox(system)), 0);
    assert.equal(outputLatency(headphones, 2, firefox(system)), 0.2);
  }
});

test("other browsers are asked at once, and need not know", () => {
  assert.equal(outputLatency(headphones, 0, chromium), 0.2);
  assert.equal(outputLatency({}, 0, chromium), 0);
});

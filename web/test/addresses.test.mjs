import assert from "node:assert/strict";
import { test } from "node:test";

import { linesOf, relayOf, sharesOf, sourceOf, visit } from "../addresses.js";

test("the address names a broadcast and a token", () => {
  for (const [search, hash, name, token] of [
    ["", "", "", ""],
    ["", "#cam.hang", "cam.hang", ""],
    ["?jwt=a.b", "#room/%C3%A9t%C3%A9", "room/été", "a.b"],
    ["?jwt=old", "#cam.hang?jwt=a.b", "cam.hang", "a.b"],
    ["", "#?jwt=a.b", "", "a.b"],
    ["?token=a.b", "#cam.hang", "cam.hang", "a.b"],
    ["", "#100%", "100%", ""],
  ]) assert.deepEqual(visit({ search, hash }), { name, token }, search + hash);
});

test("sessions connect where the relay listens", () => {
  const at = (url, config) => relayOf(new URL(url), config);
  assert.equal(at("https://relay.example/", {}), "https://relay.example/");
  assert.equal(at("http://127.0.0.1:4443/", {}), "https://127.0.0.1:4443/");
  assert.equal(at("http://[::1]:8080/", { port: "4443" }), "https://[::1]:4443/");
  assert.equal(at("http://relay.example:8080/", { sockets: true }), "http://relay.example:8080/");
  assert.equal(sourceOf("https://relay.example/", "room/what? #1"), "https://relay.example/room/what%3F%20%231");
});

test("lines for encoders", () => {
  const texts = (...args) => linesOf("https://relay.example/", ...args).map(({ text }) => text);
  const ffmpeg = "ffmpeg -re -i in.mp4 -c copy -f mpegts - | ";
  assert.deepEqual(texts({}, "cam.hang", false), [`${ffmpeg}moqmesh publish https://relay.example/ --name cam.hang --media`]);
  assert.deepEqual(texts({ certificate: "ab12", ingest: ["rtmp://in.example/live/", "srt://in.example:8890"] }, "my cam's; rm -rf ~", true), [
    `${ffmpeg}MOQ_JWT=TOKEN moqmesh publish https://relay.example/ --name 'my cam'\\''s; rm -rf ~' --media --tls-fingerprint ab12`,
    "rtmp://in.example/live", "my%20cam's;%20rm%20-rf%20~?token=TOKEN",
    "srt://in.example:8890?pkt_size=1316&streamid=publish:my%20cam's%3B%20rm%20-rf%20~:TOKEN",
  ]);
});

test("a link and embed code keep a name as text, and show no token", () => {
  const name = `a"><b?/é`, [link, embed] = sharesOf("https://r.example", "https://r.example/", {}, name, true).map(({ text }) => text);
  assert.deepEqual(visit(new URL(link)), { name, token: "TOKEN" });
  assert.equal(embed.split("\n")[1], `<moq-player src="https://r.example/a%22%3E%3Cb%3F/%C3%A9" token="TOKEN"></moq-player>`);
});

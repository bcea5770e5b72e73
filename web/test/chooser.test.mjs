import assert from "node:assert/strict";
import { test } from "node:test";

import { Chooser } from "../chooser.js";
import { FakeClock } from "./clock.mjs";

const NEVER = 1e9;
const url = (id) => `https://${id}.example/tn_x`;
const token = (n) => `e30.${btoa(JSON.stringify({ iat: 1000, exp: 1100, n }))}.sig`; // lives 100 s

/** A viewer in a made-up network. relays, by id: rtt, and what is wrong with them. log tells what the player is told. */
class Viewer {
  clock = new FakeClock();
  sessions = []; // that are open
  dialled = []; // ids, in order
  pings = null; // when relays were pinged; null: the player cannot
  continuous = true; // it plays video, and not rare messages
  #log = [];

  constructor(relays, api, ahead) {
    this.relays = relays;
    this.ahead = ahead;
    const dial = (address, { patience }) => this.#dial(address, patience);
    const authorize = (transport, _, shown) => { transport.token = shown; };
    this.chooser = new Chooser(this.descriptor(1), {
      clock: this.clock, network: { probe: dial, open: dial, authorize }, api, play: (link) => this.#play(link),
    });
    this.chooser.addEventListener("relay", ({ detail: { id, rttMs, failover, full } }) => {
      this.#log.push(`on ${id} ${rttMs} ms${failover ? " failover" : ""}${full ? " full" : ""}`);
    });
    this.chooser.addEventListener("waiting", ({ detail: { full, waitMs } }) => {
      this.#log.push(`${full ? "full" : "unreachable"} ${waitMs}`);
    });
    this.over = this.chooser.run();
  }

  /** What the API answers, with its nth token. */
  descriptor(n) {
    return { relays: Object.keys(this.relays).map((id) => ({ url: url(id), id, region: id })), token: token(n), ahead: this.ahead, stream: "st_x" };
  }

  async #dial(address, patience) {
    const id = new URL(address).hostname.split(".")[0], { rtt, dead, cut } = this.relays[id];
    this.dialled.push(id);
    await this.clock.sleep(cut ? patience : rtt);
    if (dead) throw new Error("unreachable");
    const transport = {};
    transport.closed = new Promise((end, broken) => Object.assign(transport, { end, broken }));
    transport.close = () => transport.end({ closeCode: 0, reason: "" });
    return transport;
  }

  #play(link) {
    if (this.relays[link.relay.id].full) return link.transport.end({ closeCode: 567, reason: "full; retry-ms=2000" });
    this.sessions.push(link);
    link.continuous = this.continuous;
    if (this.pings) link.ping = () => this.#ping(this.relays[link.relay.id]);
    link.signal.addEventListener("abort", () => { this.sessions.splice(this.sessions.indexOf(link), 1); });
  }

  #ping({ dead, rtt }) {
    this.pings.push(this.clock.now());
    return this.clock.sleep(dead ? NEVER : rtt / 2);
  }

  /** Lets time pass; each relay that is not silent sends 25 frames a second. Returns what the player was told. */
  async watch(milliseconds) {
    for (let t = 0; t < milliseconds; t += 40) {
      for (const link of this.sessions) if (!this.relays[link.relay.id].silent) link.frame();
      await this.clock.pass(40);
    }
    return this.#log.splice(0).join(", ");
  }

  /** A relay is gone, and its sessions with it; silently or not. */
  kill(id) {
    this.relays[id].dead = this.relays[id].silent = true;
  }
}

test("plays from the first that answers, and knows the others", async () => {
  const v = new Viewer({ far: { rtt: 120 }, near: { rtt: 20 }, gone: { rtt: NEVER } }), events = [];
  v.chooser.addEventListener("relay", ({ detail }) => events.push(detail));
  assert.equal(await v.watch(80), "on near 20 ms");
  assert.deepEqual(events, [{ url: url("near"), region: "near", id: "near", rttMs: 20, failover: false, full: false }]);
  assert.equal(await v.watch(2000), "");
  assert.deepEqual(v.chooser.stats, { relay: url("near"), region: "near", rtt: { [url("far")]: 120, [url("near")]: 20 } });
});

test("none answers within 1.5 s: the API's first", async () => {
  const v = new Viewer({ one: { rtt: 2000 }, two: { rtt: 1900 } });
  assert.equal(await v.watch(1480), "");
  assert.equal(await v.watch(2200), "on one 2000 ms");
});

test("the API wants only the first ones connected to: the others when these fail", async () => {
  const v = new Viewer({ a: { rtt: 60 }, b: { rtt: 20 }, c: { rtt: 90 }, d: { rtt: 10 } }, {
    refresh: async () => v.descriptor(2), report: async () => {},
  }, 3);
  assert.equal(await v.watch(90_000), "on b 20 ms"); // and got another token
  assert.deepEqual(v.dialled, ["a", "b", "c", "b"]);
  for (const id of ["a", "b", "c"]) v.kill(id);
  assert.match(await v.watch(8000), /on d 10 ms failover$/);
});

test("the first ones do not answer: the others are timed as well", async () => {
  const v = new Viewer({ a: { rtt: NEVER }, b: { rtt: NEVER }, c: { rtt: NEVER }, d: { rtt: 10 } }, undefined, 3);
  assert.equal(await v.watch(1600), "on d 10 ms");
});

test("one relay is used without timing", async () => {
  const v = new Viewer({ only: { rtt: 30 } });
  assert.equal(await v.watch(80), "on only 30 ms");
});

test("a relay that dies in silence: on the next within 2 s, and not back", async () => {
  const v = new Viewer({ near: { rtt: 20 }, far: { rtt: 100 }, farther: { rtt: 150 } });
  await v.watch(5000);
  v.kill("near");
  assert.equal(await v.watch(2000), "on far 100 ms failover");
  await v.watch(5000);
  v.kill("far");
  assert.equal(await v.watch(2000), "on farther 150 ms failover");
  assert.equal(v.sessions.length, 1);
});

test("a player that can ping leaves a dead relay within a second, and pings no other", async () => {
  const v = new Viewer({ near: { rtt: 80 }, far: { rtt: 120 } });
  v.pings = [];
  await v.watch(5000);
  assert.deepEqual(v.pings, [], "frames flow");
  v.kill("near");
  assert.equal(await v.watch(960), "on far 120 ms failover");
  assert.equal(v.pings.length, 1);
  assert.equal(v.sessions.length, 1);
});

test("a relay that answers is not left during a short pause of the publisher", async () => {
  const v = new Viewer({ near: { rtt: 80 }, far: { rtt: 120 } });
  v.pings = [];
  await v.watch(5000);
  v.relays.near.silent = true;
  await v.watch(1400);
  v.relays.near.silent = false;
  assert.equal(await v.watch(2000), "");
  assert.equal(v.pings.length, 3);
});

test("a relay that answers is kept although messages are rare, and left when it dies", async () => {
  for (const relays of [{ near: { rtt: 80 }, far: { rtt: 120 } }, { near: { rtt: 80 } }]) {
    const v = new Viewer(relays);
    Object.assign(v, { pings: [], continuous: false });
    assert.equal(await v.watch(200), "on near 80 ms");
    const [link] = v.sessions;
    for (const pause of [2000, 7000, 60_000]) {
      v.relays.near.silent = true;
      await v.watch(pause);
      v.relays.near.silent = false;
      assert.equal(await v.watch(40), "");
    }
    assert.equal(link.signal.aborted, false);
    v.kill("near");
    await v.watch(8000);
    assert.equal(link.signal.aborted, true);
  }
});

test("a relay that answers but has no more video is left after 1.5 s", async () => {
  const v = new Viewer({ near: { rtt: 80 }, far: { rtt: 120 } });
  v.pings = [];
  await v.watch(5000);
  v.relays.near.silent = true;
  assert.equal(await v.watch(1800), "on far 120 ms failover");
});

test("the only relay is dialled briskly in an outage, but not for long", async () => {
  for (const outage of [2000, 2800, 3600, 20_000]) {
    const v = new Viewer({ only: { rtt: 80 } });
    v.pings = [];
    await v.watch(2000);
    v.relays.only = { rtt: 80, dead: true, silent: true, cut: true };
    await v.watch(outage);
    v.relays.only = { rtt: 80 };
    if (outage < 4000) assert.equal(await v.watch(400), "on only 80 ms failover");
    else assert.ok(v.dialled.length < 20, `${v.dialled.length} attempts`);
  }
});

test("the only relay is not hurried while it answers", async () => {
  const v = new Viewer({ only: { rtt: 80 } });
  v.pings = [];
  await v.watch(2000);
  v.relays.only = { rtt: 80, silent: true, cut: true };
  await v.watch(2900);
  assert.equal(v.dialled.length, 2);
});

test("a session that breaks is replaced at once, on the same relay where there is no other", async () => {
  const v = new Viewer({ only: { rtt: 20 } });
  await v.watch(1000);
  v.sessions[0].transport.broken(new Error("Connection lost"));
  assert.equal(await v.watch(120), "on only 20 ms failover");
});

test("the only relay dies: the API is asked for others, not all the time", async () => {
  let asked = 0;
  const v = new Viewer({ only: { rtt: 20 } }, { refresh: async () => v.descriptor(++asked + 1), report: async () => {} });
  await v.watch(10_000);
  v.kill("only");
  await v.watch(12_000);
  assert.equal(asked, 2);
  v.relays.other = { rtt: 30 };
  assert.match(await v.watch(6000), /on other 30 ms failover$/);
});

test("a full relay is passed over, with the same token", async () => {
  const v = new Viewer({ near: { rtt: 20, full: true }, far: { rtt: 100 } });
  assert.equal(await v.watch(1000), "on far 100 ms failover full");
  assert.equal(v.sessions[0].transport.token, token(1));
});

test("all full: waits, longer and longer, until one serves", async () => {
  const v = new Viewer({ near: { rtt: 0, full: true }, far: { rtt: 0, full: true } });
  assert.equal(await v.watch(35_000), "full 2000, full 4000, full 8000, full 16000, full 16000");
  v.relays.far.full = false;
  assert.equal(await v.watch(16_000), "on far 0 ms failover full");
});

test("a new token: the next session plays before the last one ends", async () => {
  const refreshed = [];
  const v = new Viewer({ near: { rtt: 40 } }, {
    refresh: async (old) => { refreshed.push(old); return v.descriptor(refreshed.length + 1); },
    report: async () => {},
  });
  assert.equal(await v.watch(79_000), "on near 40 ms");
  let fewest = Infinity, most = 0;
  for (let t = 0; t < 3000; t += 40) {
    assert.equal(await v.watch(40), "");
    fewest = Math.min(fewest, v.sessions.length);
    most = Math.max(most, v.sessions.length);
  }
  assert.deepEqual([fewest, most], [1, 2]);
  assert.deepEqual(refreshed, [token(1)]);
  assert.equal(v.sessions[0].transport.token, token(2));
});

test("a token that cannot be renewed serves on, and is tried again", async () => {
  let asked = 0;
  const v = new Viewer({ near: { rtt: 40 } }, { refresh: async () => { asked++; throw new Error("offline"); }, report: async () => {} });
  await v.watch(91_000);
  assert.equal(asked, 3);
  assert.equal(v.sessions.length, 1);
});

test("the seat is gone: everything ends, with the API's words", async () => {
  const refused = Object.assign(new Error("the turn is over"), { status: 403 });
  const v = new Viewer({ near: { rtt: 40 } }, { refresh: async () => { throw refused; }, report: async () => {} });
  const over = assert.rejects(v.over, refused);
  await v.watch(1000);
  v.sessions[0].transport.end({ closeCode: 2, reason: "closed" });
  await v.watch(1000);
  await over;
  assert.equal(v.sessions.length, 0);
});

/** An API that refuses to renew tokens, and admits viewers anew. */
function refusing(status, admit) {
  const refused = Object.assign(new Error("no"), { status });
  return { refused, refresh: async () => { throw refused; }, report: async () => {}, admit };
}

/** The relay has forgotten who slept, and takes no token that has expired. */
async function sleep(v, milliseconds) {
  const [link] = v.sessions;
  v.clock.leap(milliseconds);
  link.transport.end({ closeCode: 2, reason: "expired" });
}

for (const [answer, status, milliseconds] of [["the token has expired", 401, 3_600_000], ["the seat has ended", 410, 40_000]]) {
  test(`after a long sleep ${answer}: takes another seat and plays on`, async () => {
    const asked = [];
    const v = new Viewer({ near: { rtt: 40 } }, refusing(status, async (stream) => {
      asked.push(stream);
      if (asked.length === 1) throw new TypeError("offline"); // as machines are that wake up
      return v.descriptor(2);
    }));
    await v.watch(5000);
    await sleep(v, milliseconds);
    assert.match(await v.watch(8000), /^unreachable 5000, on near 40 ms failover$/);
    assert.deepEqual(asked, ["st_x", "st_x"]);
    assert.deepEqual(v.sessions.map((l) => l.transport.token), [token(2)]);
  });
}

test("after a long sleep the stream is gone: everything ends, with the API's first words", async () => {
  const api = refusing(401, async () => { throw Object.assign(new Error("no such stream"), { status: 404 }); });
  const v = new Viewer({ near: { rtt: 40 } }, api);
  const over = assert.rejects(v.over, api.refused);
  await v.watch(1000);
  await sleep(v, 3_600_000);
  await v.watch(1000);
  await over;
});

test("the API has lost the seat, as after a restore: plays on, and takes another one", async () => {
  const v = new Viewer({ near: { rtt: 40 } }, refusing(401, async () => v.descriptor(2)));
  assert.equal(await v.watch(90_000), "on near 40 ms"); // it never stopped
  assert.deepEqual(v.sessions.map((l) => l.transport.token), [token(2)]);
});

test("who is sent away while awake is not seated again", async () => {
  const api = refusing(410, async () => assert.fail("admitted"));
  const v = new Viewer({ near: { rtt: 40 } }, api);
  const over = assert.rejects(v.over, api.refused);
  await v.watch(40_000);
  v.sessions[0].transport.end({ closeCode: 2, reason: "closed" });
  await v.watch(1000);
  await over;
});

test("a page that slept renews its token at once, if that is due", async () => {
  let asked = 0;
  const v = new Viewer({ near: { rtt: 40 } }, { refresh: async () => { asked++; return v.descriptor(2); }, report: async () => {} });
  await v.watch(1000);
  v.clock.leap(85_000);
  await v.watch(1000);
  assert.equal(asked, 1);
  assert.equal(v.sessions[0].transport.token, token(2));
});

test("a relay that leaves serves until the next one does", async () => {
  const v = new Viewer({ near: { rtt: 20 }, far: { rtt: 400 } });
  await v.watch(2000);
  v.sessions[0].leave();
  assert.equal(await v.watch(360), "");
  assert.equal(v.sessions[0].relay.id, "near");
  assert.equal(await v.watch(200), "on far 400 ms failover");
  assert.deepEqual(v.sessions.map((l) => l.relay.id), ["far"]);
});

test("timings are sent once relays are timed", async () => {
  const reports = [];
  const v = new Viewer({ near: { rtt: 20 }, far: { rtt: 100 } }, { report: async (...r) => reports.push(r) });
  await v.watch(2000);
  assert.deepEqual(reports, [[token(1), [{ id: "near", rtt_ms: 20, first_frame_ms: 40 }, { id: "far", rtt_ms: 100 }]]]);
});

test("stalls are reported apart from timings, also across a failover", async () => {
  const periods = [];
  const v = new Viewer({ near: { rtt: 20 }, far: { rtt: 100 } }, { report: async () => {}, reportStalls: async (...r) => periods.push(r) });
  await v.watch(5000);
  v.relays.near.silent = true;
  await v.watch(800);
  v.relays.near.silent = false;
  await v.watch(5000);
  v.kill("near");
  await v.watch(10_000);
  assert.equal(periods.length, 1);
  const [[shown, { id, stalls, stalled_ms, watched_ms }]] = periods;
  assert.deepEqual([shown, id, stalls], [token(1), "far", 2]);
  assert.ok(stalled_ms > 840 + 1500 && stalled_ms < 3000 && watched_ms >= 20_000 && watched_ms < 20_500, `${stalled_ms} of ${watched_ms}`);
});

test("an API that refuses stalls is not sent them again, one that is away is", async () => {
  for (const [status, want] of [[400, 1], [422, 1], [503, 3]]) {
    let asked = 0, timed = 0;
    const v = new Viewer({ near: { rtt: 20 } }, {
      refresh: async () => v.descriptor(2), report: async () => { timed++; },
      reportStalls: async () => { asked++; throw Object.assign(new Error("no"), { status }); },
    });
    await v.watch(150_000);
    assert.deepEqual([asked, timed], [want, 2], `status ${status}`);
  }
});

test("a player that fails gets another session, not at once for ever", async () => {
  const v = new Viewer({ near: { rtt: 0 } });
  await v.watch(40);
  let played = 0;
  const chooser = new Chooser(v.descriptor(1), {
    clock: v.clock, network: { probe: null, open: async () => ({ closed: new Promise(() => {}), close() {} }), authorize() {} },
    play() { played++; throw new Error("no such codec"); },
  });
  chooser.run();
  await v.clock.pass(10_000);
  assert.ok(played >= 4 && played <= 6, `played ${played} times`);
});

test("a full relay is known as such although its streams fail before its close code arrives", async () => {
  const v = new Viewer({ near: { rtt: 0 } });
  let resolve;
  const closed = new Promise((r) => { resolve = r; });
  const chooser = new Chooser(v.descriptor(1), {
    clock: v.clock, network: { probe: null, open: async () => ({ closed, close: resolve }), authorize() {} },
    play() {
      v.clock.sleep(5).then(() => resolve({ closeCode: 567, reason: "full; retry-ms=2000" }));
      throw new Error("The stream was aborted by the remote server");
    },
  });
  const waits = [];
  chooser.addEventListener("waiting", ({ detail }) => waits.push(detail.full));
  chooser.run();
  await v.clock.pass(100);
  assert.deepEqual(waits, [true]);
  chooser.close();
});

test("close ends sessions and waits", async () => {
  const v = new Viewer({ near: { rtt: 20 } });
  await v.watch(1000);
  v.chooser.close();
  await v.clock.pass(0);
  await v.over;
  assert.equal(v.sessions.length, 0);
});

test("all full for ten minutes: keeps the seat, hears of other relays, and plays in the end", async () => {
  let newest = 0, asked = 0, longest = 0;
  const v = new Viewer({ near: { rtt: 0, full: true }, far: { rtt: 0, full: true } }, {
    refresh: async () => {
      longest = Math.max(longest, v.clock.now() - newest);
      newest = v.clock.now();
      return v.descriptor(++asked + 1);
    },
    report: async () => {},
  });
  v.clock.random = () => 1; // the longest waits
  assert.doesNotMatch(await v.watch(600_000), /on /);
  assert.ok(longest < 30_000, `silent for ${longest} ms: the API gives seats away after 30 s`);
  assert.ok(asked < 60, `asked ${asked} times`);
  v.relays.other = { rtt: 30 };
  assert.match(await v.watch(20_000), /on other 30 ms failover full$/);
});

test("a storm: the crowd that a relay turns away returns as a steady stream, not in waves", async (t) => {
  // A tenth of 5,000 viewers who arrive within a second, at a relay that accepts a tenth of 330 handshakes a second.
  const VIEWERS = 500, RATE = 33 / 1000, BURST = 4, clock = new FakeClock(), times = [];
  let seed = 1, tokens = BURST, refilled = 0;
  clock.random = () => (seed = (seed * 48271) % 0x7fffffff) / 0x7fffffff;
  async function open() {
    tokens = Math.min(BURST, tokens + (clock.now() - refilled) * RATE);
    refilled = clock.now();
    if (tokens < 1) throw new Error("refused"); // a browser cannot read when to return
    tokens--;
    return { closed: new Promise(() => {}), close() {} };
  }
  for (let i = 0; i < VIEWERS; i++) {
    const chooser = new Chooser({ relays: [{ url: url("only") }] }, {
      clock,
      network: { open, authorize() {} },
      play() {
        times.push(clock.now());
        chooser.close();
      },
    });
    clock.sleep(1000 * clock.random()).then(() => chooser.run());
  }
  await clock.pass(120_000);
  assert.equal(times.length, VIEWERS);
  t.diagnostic(`half are in after ${Math.round(times[VIEWERS / 2])} ms, all after ${Math.round(times.at(-1))} ms`);
  const least = VIEWERS / RATE; // what the relay needs if it never idles
  assert.ok(times[VIEWERS / 2] < 0.6 * least);
  assert.ok(times[0.95 * VIEWERS] < 1.5 * least);
});

/** A viewer whose API steers with a budget of 25 ms. */
class Steered extends Viewer {
  descriptor(n) {
    const d = super.descriptor(n);
    const relays = d.relays.map((r) => ({ ...r, region: r.id.replace(/\d/, ""), tier: this.relays[r.id].tier }));
    return { ...d, relays: relays.filter((r) => r.tier >= 0).sort((a, b) => a.tier - b.tier), steering: { budget_ms: 25 } };
  }
}

test("steering: waits for an earlier relay, and longer if it is cheaper", async () => {
  for (const [rtt, tier, want] of [[25, 1, "first 25"], [50, 1, "near 20"], [50, 0, "first 50"], [100, 0, "near 20"], [NEVER, 0, "near 20"]]) {
    const v = new Steered({ first: { rtt, tier }, near: { rtt: 20, tier: 1 } });
    assert.equal(await v.watch(160), `on ${want} ms`);
  }
});

test("steering: a renewal moves nobody to a cheaper region, but a failure does", async () => {
  let n = 1;
  const relays = { a2: { rtt: 20, tier: -1 }, a1: { rtt: 20, tier: 1 }, b: { rtt: 50, tier: 2 }, c: { rtt: 22, tier: 2 } };
  const v = new Steered(relays, { refresh: async () => v.descriptor(++n), report: async () => {} });
  assert.equal(await v.watch(160), "on a1 20 ms");
  [relays.b.tier, relays.a2.tier] = [0, 1];
  assert.equal(await v.watch(100_000), "");
  relays.a1.tier = -1;
  assert.equal(await v.watch(100_000), "");
  v.kill("a1");
  assert.equal(await v.watch(3000), "on b 50 ms failover");
});

/** A viewer whose API counts its renewals, and adds to its answers what extra returns. */
function renewingViewer(relays, extra = () => ({})) {
  const v = new Viewer(relays, { refresh: async () => ({ ...v.descriptor(++v.renewals + 1), ...extra() }), report: async () => {} });
  v.renewals = 0;
  return v;
}

test("a new token is presented in the session, and takes a new one if that fails", async () => {
  const v = renewingViewer({ only: { rtt: 20 } }), presented = [];
  await v.watch(1000);
  v.sessions[0].renew = async (next) => {
    if (presented.push(next) > 1) throw new Error("refused");
  };
  await v.watch(84_000);
  assert.deepEqual([presented, v.dialled, v.sessions[0].token], [[token(2)], ["only"], token(2)]);
  await v.watch(8000); // the second token expires with the first
  assert.deepEqual([presented.length, v.dialled.length, v.sessions.map((link) => link.token)], [2, 2, [token(3)]]);
});

test("a renewal keeps a relay that the API no longer lists, and dials no other until that fails", async () => {
  for (const renew of [async () => {}, undefined]) {
    const relays = { east1: { rtt: 20 }, west1: { rtt: 90 } }, lists = ["west1", "east2"].map((id) => ({ url: url(id), id, region: id.slice(0, 4) }));
    const v = renewingViewer(relays, () => ({ relays: lists }));
    v.chooser.relays.forEach((relay) => { relay.region = relay.id.slice(0, 4); });
    relays.east2 = { rtt: 25 };
    assert.equal(await v.watch(1000), "on east1 20 ms");
    v.sessions[0].renew = renew;
    assert.equal(await v.watch(85_000), "");
    assert.deepEqual([v.renewals, v.dialled], [1, ["east1", "west1", ...renew ? [] : ["east1"]]]);
    assert.equal(v.chooser.stats.rtt[url("east1")], 20);
    v.kill("east1");
    assert.equal(await v.watch(3000), "on east2 25 ms failover");
  }
});

test("a token that has reached its end is not renewed", async () => {
  const v = renewingViewer({ only: { rtt: 20 } }, () => ({ ends_at: 1100 }));
  await v.watch(300_000);
  assert.deepEqual([v.renewals, v.chooser.final], [1, true]);
});

// The demo's page: plays its film from the nearest relay, says from which one, and lets the visitor break the mesh and publish a camera.
// ?transport=websocket in its address does without WebTransport.

import { clock } from "./chooser/clock.js";
import { MeshView } from "./demo/mesh.js";
import { PriceView } from "./demo/price.js";
import { Pauses } from "./demo/route.js";
import { showBitrate, showLatency } from "./meter.js";
import { Reach } from "./reach.js";
import { ServerTime } from "./servertime.js";

const REFRESH = 500; // milliseconds
const MESH_REFRESH = 300;
const PAUSE_SAMPLE = 20;

const $ = (id) => document.getElementById(id);
const time = new ServerTime(async () => (await fetch("time")).json(), clock);
const pauses = new Pauses();
let from = ""; // the relay in use
let id = ""; // of the same

/** @param {"starting" | "live" | "waiting" | "full" | "lost"} state @param {string} text */
function say(state, text) {
  if ($("state").textContent === text) return; // screen readers read each change
  $("state").dataset.state = state;
  $("state").textContent = text;
}

/** @param {import("./chooser/relays.js").Relay} relay */
function nameOf({ url, id, region }) {
  return id ? `${id} (${region})` : new URL(url).host;
}

/** Where a relay takes WebSockets: the page's own server passes them on where it can, since browsers trust no
 * certificate by its hash there. @param {Record<string, string>} websockets */
function webSocketOf(websockets) {
  return (/** @type {string} */ url) => {
    const { origin, pathname, search } = new URL(url);
    return new URL(origin in websockets ? websockets[origin] + pathname + search : url, location.href).href.replace(/^http/, "ws");
  };
}

/** Asks a relay by HTTP, through the page's own server. WebTransport is no way to find out: for each attempt that fails
 * Chromium lets the next ones wait for longer. */
function probeOf(websockets) {
  return async (url, signal) => {
    const answer = await fetch(`${websockets[new URL(url).origin]}/health`, { signal, cache: "no-store" });
    if (!answer.ok) throw new Error(answer.statusText);
  };
}

/** A player of one of the demo's streams. @returns {import("./moq-player.js").MoqPlayer} */
function playerOf({ api, websockets = {} }, stream) {
  const player = /** @type {any} */ (document.createElement("moq-player"));
  player.webSocket = webSocketOf(websockets);
  player.setAttribute("api", api);
  player.setAttribute("stream", stream);
  return player;
}

/** Shows which relays answer, and which one is in use. @param {import("./moq-player.js").MoqPlayer} player @param {Reach} reach */
function showRelays({ relays, stats }, reach) {
  $("relays").replaceChildren(...relays.map((relay) => {
    const item = document.createElement("li"), name = document.createElement("b"), ms = reach.of(relay.url);
    name.textContent = nameOf(relay);
    item.append(name, ms === undefined ? "" : ms === null ? " does not answer" : ` answers in ${showLatency(ms)}`);
    if (ms === null) item.className = "lost";
    if (stats.playing && relay.url === stats.relay) item.setAttribute("aria-current", "true");
    return item;
  }));
}

/** Shows the figures of now. What is over is not shown. @param {import("./moq-player.js").MoqPlayer} player @param {boolean} kills */
function refresh({ stats, state }, kills) {
  if (stats.playing) say("live", `${state === "replay" ? "Recording" : "Live"} from ${from}`);
  else if ($("state").dataset.state === "live") say("waiting", "Waiting for pictures");
  const late = stats.playing && stats.latency !== null ? Math.max(0, stats.latency + time.now() - clock.wall()) : null;
  $("latency").textContent = showLatency(late);
  $("pause").textContent = stats.frames > 1 ? showLatency(pauses.longest) : "–";
  $("bitrate").textContent = showBitrate(stats.bitrate);
  $("transport").textContent = stats.transport || "–";
  $("frames").textContent = String(stats.frames);
  $("kill").hidden = !kills || !stats.playing || id === "";
}

/** Kills a relay, cuts a link or sets the price, and counts pauses anew. @param {string} path */
function strike(path) {
  pauses.longest = 0;
  $("since").textContent = "Longest pause since your click";
  return fetch(path, { method: "POST" }).catch(() => {});
}

/** Keeps the drawing of the mesh up to date. @param {import("./moq-player.js").MoqPlayer} player */
async function showMesh(player) {
  const view = new MeshView($("drawing"), strike);
  const price = new PriceView($("price"), strike);
  for (;;) {
    const mesh = document.hidden ? null : await fetch("mesh.json", { signal: AbortSignal.timeout(3000) }).then((answer) => answer.json()).catch(() => null);
    const routes = mesh ? view.show(mesh, player.stats.transport ? id : "") : [];
    const [route = []] = routes;
    if (mesh) price.show(mesh, routes);
    const text = route[0] === "publisher" ? route.slice(1, -1).join(" → ") : "No route";
    if ($("route").textContent !== text) $("route").textContent = text;
    if (mesh) $("mesh").hidden = false;
    await new Promise((wake) => { setTimeout(wake, MESH_REFRESH); });
  }
}

/** Plays the film, and shows all about it. */
function watch(config) {
  const { websockets = {}, kills = false } = config, player = playerOf(config, config.stream), reach = new Reach(probeOf(websockets), clock);
  player.addEventListener("relay", (event) => {
    const { detail } = /** @type {CustomEvent} */ (event), name = nameOf(detail), what = name === from ? "interrupted at" : "moved from";
    if (detail.failover && from) $("moved").textContent = `${new Date().toLocaleTimeString()}: ${what} ${from}${detail.full ? ", which is full" : ""}`;
    from = name;
    id = detail.id ?? "";
    $("kill").textContent = `Kill ${id}`;
    reach.again();
  });
  player.addEventListener("waiting", (event) => {
    const { full, waitMs, position } = /** @type {CustomEvent} */ (event).detail;
    if (position) return say("waiting", `Waiting for a seat, ${position} in line`);
    const again = `trying again in ${Math.ceil(waitMs / 1000)} s`;
    if (full) say("full", `The stream is full, ${again}`);
    else say("lost", `No relay answers, ${again}`);
  });
  player.addEventListener("refused", (event) => {
    const { status, message } = /** @type {CustomEvent} */ (event).detail;
    say("lost", status < 500 ? `No seat: ${message}` : "The control API does not answer, trying again");
  });
  $("kill").addEventListener("click", () => strike(`kill/${id}`));
  $("film").append(player);
  if (config.mesh) showMesh(player);
  setInterval(() => (document.hidden || player.stats.hidden ? pauses.skip() : pauses.take(performance.now(), player.stats.frames)), PAUSE_SAMPLE);
  let transport = "";
  setInterval(() => {
    const { stats } = player;
    if (stats.transport !== transport) reach.again(); // a relay has gone, or come
    ({ transport } = stats);
    refresh(player, kills);
    showRelays(player, reach);
  }, REFRESH);
  document.addEventListener("visibilitychange", () => {
    reach.again();
    pauses.skip();
    if (!document.hidden) time.compare();
  });
  reach.run(() => (document.hidden ? [] : player.relays.filter(({ url }) => new URL(url).origin in websockets)), new AbortController().signal);
}

/** Lets the visitor publish a camera, and shows the one that is on, whoever has it. */
function showCamera(config) {
  const { camera, websockets = {} } = config;
  if (!camera) return;
  const publisher = document.createElement("moq-publisher"), player = playerOf(config, camera.stream);
  const { origin } = new URL(camera.url);
  for (const [name, value] of Object.entries({ src: camera.url, also: camera.also ?? "", token: camera.token, certificate: camera.certificate, websocket: `${websockets[origin] ?? ""}/`, share: camera.share })) {
    publisher.setAttribute(name, value);
  }
  $("publisher").append(publisher);
  $("camera").append(player);
  $("cameras").hidden = false;
  setInterval(() => { $("camera").hidden = player.state !== "live" && player.state !== "replay"; }, REFRESH);
}

/** Links to what else there is to see, and from plain HTTP to the page over HTTPS. */
function showLinks({ links = [] }) {
  $("links").replaceChildren(...links.map(({ text, url, note }) => {
    const item = document.createElement("li"), link = document.createElement("a");
    link.textContent = text;
    link.href = url;
    item.append(link, note ? ` ${note}` : "");
    return item;
  }));
  $("secure").href = location.href.replace(/^http:/, "https:");
  $("insecure").hidden = isSecureContext;
}

async function run() {
  if (new URLSearchParams(location.search).get("transport") === "websocket") delete globalThis.WebTransport;
  await Promise.all([import("./moq-player.js"), import("./moq-publisher.js")]); // they look at what the browser has
  const config = await (await fetch("config.json")).json();
  showLinks(config);
  watch(config);
  showCamera(config);
}

time.compare();
run().catch((err) => say("lost", `The page does not know its relays: ${err.message}`));

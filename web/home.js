// The page at a relay's own address: what is live, as far as its visitor may watch, and how to publish. An address
// that names a broadcast only plays it.

import { linesOf, relayOf, sharesOf, sourceOf, visit } from "./addresses.js";
import "./moq-player.js";
import "./moq-publisher.js";

/** The address of this page, without the last slash: a proxy may serve it below a path. */
const BASE = new URL(".", location.href).href.slice(0, -1);

/** Milliseconds until the relay is asked again what is live. */
const REFRESH = 3000;

/** How many broadcasts are listed at most, and from how many on there is a field to find one. */
const MOST = 200, MANY = 10;

const $ = (id) => document.getElementById(id);
const shown = /** @type {Map<string, HTMLElement>} */ (new Map()); // items of the list, by name
let config = /** @type {import("./addresses.js").Config} */ ({}), relay = "", token = "", wanted = "";
let names = /** @type {string[]} */ ([]);

/** @param {string} text */
function say(text) {
  if ($("state").textContent !== text) $("state").textContent = text; // screen readers read each change
}

/** @param {string} tag @param {string} name */
function element(tag, name) {
  const made = document.createElement(tag);
  const attributes = { src: sourceOf(relay, name), token, certificate: config.certificate, websocket: `${BASE}/` };
  for (const [key, value] of Object.entries(attributes)) if (value) made.setAttribute(key, value);
  return made;
}

/** An item of the list, with a button that opens the player. @param {string} name */
function itemOf(name) {
  const item = document.createElement("li"), title = document.createElement("h2"), play = document.createElement("button");
  title.textContent = name;
  play.type = "button";
  play.addEventListener("click", () => toggle(item, name));
  item.append(title, play, sharing(name));
  label(play, name, false);
  return item;
}

/** What to copy to show a broadcast to others. @param {string} name */
function sharing(name) {
  const details = document.createElement("details"), summary = document.createElement("summary"), lines = document.createElement("dl");
  summary.textContent = "Share";
  summary.setAttribute("aria-label", `Share ${name}`);
  lines.append(...sharesOf(BASE, relay, config, name, token !== "").map(rowOf));
  details.append(summary, lines);
  return details;
}

/** @param {Element} button @param {string} name @param {boolean} playing */
function label(button, name, playing) {
  button.textContent = playing ? "Close" : "Play";
  button.setAttribute("aria-label", `${button.textContent} ${name}`);
  button.setAttribute("aria-expanded", String(playing));
}

/** @param {HTMLElement} item @param {string} name */
function toggle(item, name) {
  const player = item.querySelector("moq-player");
  if (player) player.remove();
  else item.querySelector("details").before(element("moq-player", name));
  label(item.querySelector("button"), name, !player);
  list();
}

/** Shows the names, and keeps what plays in its place. */
function list() {
  const sought = $("find").value.trim().toLowerCase();
  const playing = [...shown].filter(([, item]) => item.querySelector("moq-player")).map(([name]) => name);
  const found = names.filter((name) => name.toLowerCase().includes(sought)).slice(0, MOST);
  const all = wanted ? [wanted] : [...new Set([...found, ...playing])].sort();
  for (const [name, item] of shown) {
    if (all.includes(name)) continue;
    item.remove();
    shown.delete(name);
  }
  all.forEach((name, i) => {
    if (!shown.has(name)) shown.set(name, itemOf(name));
    const item = shown.get(name);
    if ($("live").children[i] !== item) $("live").insertBefore(item, $("live").children[i] ?? null); // moving a player would restart it
  });
  $("finding").hidden = wanted !== "" || names.length < MANY;
  const count = names.length === 1 ? "1 broadcast is live" : `${names.length} broadcasts are live`;
  say(wanted ? "" : names.length === 0 ? "Nothing is live" : found.length < names.length ? `${count}, ${found.length} are shown` : count);
}

async function refresh() {
  const query = token && `?${new URLSearchParams({ jwt: token })}`;
  try {
    const answer = await fetch(`announced${query}`, { cache: "no-store" });
    if (answer.status === 401 || answer.status === 403) {
      return say(token ? "The relay does not take your token. It may have expired." : `You need a token to watch here: add ${location.hash ? "" : "#"}?jwt=TOKEN to the address of this page.`);
    }
    if (!answer.ok) return say("The relay is busy, trying again");
    names = (await answer.text()).split("\n").filter(Boolean);
    list();
  } catch {
    return say("The relay does not answer, trying again");
  }
  if (!wanted) return;
  const item = shown.get(wanted); // the address names it: play it at once, or as soon as it is live
  if (!item.querySelector("moq-player")) toggle(item, wanted);
}

/** Shows how to publish under the name in the field. */
function showLines() {
  const name = $("name").value.trim() || "cam.hang";
  const publisher = $("publisher").querySelector("moq-publisher");
  publisher.setAttribute("src", sourceOf(relay, name));
  publisher.setAttribute("share", `${BASE}/#${encodeURIComponent(name)}`);
  $("lines").replaceChildren(...linesOf(relay, config, name, token !== "").map(rowOf));
  $("hint").hidden = token === "";
}

/** A line with a button that copies it. @param {import("./addresses.js").Line} line */
function rowOf({ label, text }) {
  const row = document.createElement("div"), term = document.createElement("dt"), line = document.createElement("dd");
  const code = document.createElement("code"), copy = document.createElement("button");
  term.textContent = label;
  code.textContent = text;
  copy.type = "button";
  copy.textContent = "Copy";
  copy.setAttribute("aria-label", `Copy: ${label}`);
  copy.addEventListener("click", () => copyText(code, copy));
  line.append(code, copy);
  row.append(term, line);
  return row;
}

/** @param {HTMLElement} code @param {HTMLElement} button */
async function copyText(code, button) {
  getSelection().selectAllChildren(code); // pages over plain HTTP may not copy by themselves
  await navigator.clipboard?.writeText(code.textContent).then(() => { button.textContent = "Copied"; }, () => {});
}

function readAddress() {
  const said = visit(location), changed = said.token !== token;
  ({ name: wanted, token } = said);
  document.body.classList.toggle("watching", wanted !== "");
  if (!changed) return;
  for (const item of shown.values()) item.remove(); // they play with the other token
  shown.clear();
  $("publisher").replaceChildren(element("moq-publisher", "cam.hang"));
  showLines();
}

async function run() {
  $("host").textContent = location.host;
  document.title = `Live on ${location.host}`;
  config = await (await fetch("play/config.json")).json();
  relay = relayOf(location, config);
  $("publisher").replaceChildren(element("moq-publisher", "cam.hang"));
  readAddress();
  showLines();
  $("name").addEventListener("input", showLines);
  $("find").addEventListener("input", list);
  addEventListener("hashchange", () => {
    readAddress();
    refresh();
  });
  document.addEventListener("visibilitychange", () => { if (!document.hidden) refresh(); });
  for (;;) {
    if (!document.hidden) await refresh();
    await new Promise((wake) => { setTimeout(wake, REFRESH); });
  }
}

run().catch(() => say("The relay does not answer. Load the page again."));

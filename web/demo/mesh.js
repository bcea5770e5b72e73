// Draws the demo's mesh with the routes of the film and the prices on it. A click kills a relay or cuts a link.

import { dollars, leads } from "./cost.js";
import { routeTo } from "./route.js";

/** @typedef {import("./route.js").Mesh} Mesh */
/** @typedef {{ x: number, y: number }} Point */

const WIDTH = 320, BOX = { width: 104, height: 34 }, NARROW = 68;
const ROWS = { publisher: 20, transit: 96, origin: 180, edge: 268, you: 340 };

/** @param {Element} parent @param {string} name @param {Record<string, string | number>} attributes */
function add(parent, name, attributes = {}) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", name);
  for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, String(value));
  parent.append(element);
  return element;
}

/** A column for each region with viewers, and the transit relay between them. @param {Mesh} mesh @returns {Record<string, Point>} */
function placesOf({ relays }) {
  const regions = [...new Set(relays.filter((r) => !r.transit).map((r) => r.region))];
  /** @type {Record<string, Point>} */
  const places = { publisher: { x: WIDTH / 2, y: ROWS.publisher }, you: { x: WIDTH / 2, y: ROWS.you } };
  const step = (WIDTH - BOX.width - 8) / Math.max(regions.length - 1, 1);
  for (const { id, region, edge, transit, viewer } of relays) {
    const x = BOX.width / 2 + 4 + step * regions.indexOf(region);
    places[id] = transit ? { x: WIDTH / 2, y: ROWS.transit } : { x, y: edge ? ROWS.edge : ROWS.origin };
    if (viewer) places.viewer = { x, y: ROWS.you };
  }
  return places;
}

/** Where the price of a link goes: inside the triangle of origins. @param {Point} a @param {Point} b @returns {Point} */
function pricePlace(a, b) {
  const x = (a.x + b.x) / 2, y = (a.y + b.y) / 2;
  return { x: x + 26 * Math.sign(WIDTH / 2 - x), y: a.y === b.y ? y - 8 : y + 8 };
}

export class MeshView {
  #svg;
  #act;
  #boxes = /** @type {Map<string, Element>} */ (new Map());
  #lines = /** @type {{ a: string, b: string, element: Element }[]} */ ([]);

  /** @param {Element} svg @param {(path: string) => void} act is given the path to post to, after a click */
  constructor(svg, act) {
    this.#svg = svg;
    this.#act = act;
  }

  /** Shows a state, and returns the routes on it, that of the page first. @param {Mesh} mesh @param {string} watched id of the viewer's relay; "" = none */
  show(mesh, watched) {
    if (this.#boxes.size === 0) this.#draw(mesh);
    const routes = [routeTo(mesh.relays, watched), ...mesh.relays.filter((r) => r.viewer).map((r) => routeTo(mesh.relays, r.id, "viewer"))];
    const down = (/** @type {string} */ id) => mesh.relays.some((r) => r.id === id && !r.up);
    for (const [id, box] of this.#boxes) {
      box.classList.toggle("down", down(id));
      box.classList.toggle("route", routes.some((route) => route.includes(id)));
    }
    for (const { a, b, element } of this.#lines) {
      const link = mesh.links.find((l) => l.from === a && l.to === b), backwards = leads(routes, b, a), price = element.querySelector("text");
      element.classList.toggle("cut", link?.cut ?? false);
      element.classList.toggle("down", link ? !link.up : down(a) || down(b));
      element.classList.toggle("route", backwards || leads(routes, a, b));
      element.classList.toggle("backwards", backwards);
      if (price) price.textContent = dollars(link?.cents ?? 0);
      if (link) element.setAttribute("aria-pressed", String(link.cut));
    }
    return routes;
  }

  /** @param {Mesh} mesh */
  #draw(mesh) {
    const places = placesOf(mesh);
    const line = (/** @type {string} */ a, /** @type {string} */ b, /** @type {boolean} */ spare) => {
      const element = add(this.#svg, "g", { class: spare ? "link spare" : "link" });
      const ends = { x1: places[a].x, y1: places[a].y, x2: places[b].x, y2: places[b].y };
      for (const part of ["reach", "wire", "flow"]) add(element, "line", { ...ends, class: part });
      this.#lines.push({ a, b, element });
      return element;
    };
    for (const { id, edge, transit, viewer } of mesh.relays) {
      if (!transit) line(edge ? "you" : "publisher", id, true);
      if (viewer) line("viewer", id, true);
    }
    for (const { from, to, spare, cents } of mesh.links) {
      const element = line(from, to, spare);
      this.#button(element, `Cut the link from ${to} to ${from}`, `cut/${from}/${to}`);
      if (cents && places[from].y !== ROWS.edge) add(element, "text", pricePlace(places[from], places[to]));
    }
    for (const [id, { x, y }] of Object.entries(places)) {
      const box = add(this.#svg, "g", { class: "station" }), relay = mesh.relays.some((r) => r.id === id);
      const width = y === ROWS.transit || y === ROWS.you ? NARROW : BOX.width;
      add(box, "rect", { x: x - width / 2, y: y - BOX.height / 2, width, height: BOX.height, rx: relay ? 6 : BOX.height / 2 });
      add(box, "text", { x, y }).textContent = id;
      if (relay) this.#button(box, `Kill ${id}`, `kill/${id}`);
      this.#boxes.set(id, box);
    }
  }

  /** @param {Element} element @param {string} label @param {string} path */
  #button(element, label, path) {
    for (const [key, value] of Object.entries({ role: "button", tabindex: "0", "aria-label": label, "data-does": path })) element.setAttribute(key, value);
    add(element, "title").textContent = label;
    element.addEventListener("click", () => this.#act(path));
    element.addEventListener("keydown", (event) => {
      if (!["Enter", " "].includes(/** @type {KeyboardEvent} */ (event).key)) return;
      event.preventDefault();
      this.#act(path);
    });
  }
}

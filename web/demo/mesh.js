// Draws the demo's mesh with the route of the film on it. A click kills a relay or cuts a link.

import { routeTo } from "./route.js";

/** @typedef {import("./route.js").Mesh} Mesh */
/** @typedef {{ x: number, y: number }} Point */

const WIDTH = 320, BOX = { width: 104, height: 34 };
const ROWS = { publisher: 20, origin: 108, edge: 212, you: 300 };

/** @param {Element} parent @param {string} name @param {Record<string, string | number>} attributes */
function add(parent, name, attributes = {}) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", name);
  for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, String(value));
  parent.append(element);
  return element;
}

/** A column for each region. @param {Mesh} mesh @returns {Record<string, Point>} */
function placesOf({ relays }) {
  const regions = [...new Set(relays.map((r) => r.region))];
  /** @type {Record<string, Point>} */
  const places = { publisher: { x: WIDTH / 2, y: ROWS.publisher }, you: { x: WIDTH / 2, y: ROWS.you } };
  const step = (WIDTH - BOX.width - 8) / Math.max(regions.length - 1, 1);
  for (const { id, region, edge } of relays) places[id] = { x: BOX.width / 2 + 4 + step * regions.indexOf(region), y: edge ? ROWS.edge : ROWS.origin };
  return places;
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

  /** Shows a state, and returns the route on it. @param {Mesh} mesh @param {string} watched id of the viewer's relay; "" = none */
  show(mesh, watched) {
    if (this.#boxes.size === 0) this.#draw(mesh);
    const route = routeTo(mesh.relays, watched), down = (/** @type {string} */ id) => mesh.relays.some((r) => r.id === id && !r.up);
    for (const [id, box] of this.#boxes) {
      box.classList.toggle("down", down(id));
      box.classList.toggle("route", route.includes(id));
    }
    for (const { a, b, element } of this.#lines) {
      const link = mesh.links.find((l) => l.from === a && l.to === b), i = route.indexOf(a), j = route.indexOf(b);
      element.classList.toggle("cut", link?.cut ?? false);
      element.classList.toggle("down", link ? !link.up : down(a) || down(b));
      element.classList.toggle("route", i >= 0 && j >= 0 && Math.abs(i - j) === 1);
      element.classList.toggle("backwards", i > j);
      if (link) element.setAttribute("aria-pressed", String(link.cut));
    }
    return route;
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
    for (const { id, edge } of mesh.relays) line(edge ? "you" : "publisher", id, true);
    for (const { from, to, spare } of mesh.links) this.#button(line(from, to, spare), `Cut the link from ${to} to ${from}`, `cut/${from}/${to}`);
    for (const [id, { x, y }] of Object.entries(places)) {
      const box = add(this.#svg, "g", { class: "station" }), relay = mesh.relays.some((r) => r.id === id);
      add(box, "rect", { x: x - BOX.width / 2, y: y - BOX.height / 2, ...BOX, rx: relay ? 6 : BOX.height / 2 });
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

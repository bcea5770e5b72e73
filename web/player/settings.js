// The settings button and its panel. Each row is a native select, whose list is not confined to a small player.

import { make, setText } from "../element.js";

/** What can be chosen in a row; no choices hide it. @typedef {{ name: string, choices: string[], chosen: number }} Offer */

export class Settings {
  button = make("button", { id: "settings", type: "button", part: "button settings", "aria-controls": "menu", "aria-expanded": "false" });
  panel = make("div", { id: "menu", part: "menu", role: "group", "aria-labelledby": "settings", hidden: "" });
  #rows;

  /** @param {Record<string, (index: number) => void>} actions by the id of each row */
  constructor(actions) {
    this.#rows = Object.entries(actions).map(([id, choose]) => {
      const name = make("span"), select = make("select", { id, part: id });
      select.onchange = () => choose(select.selectedIndex);
      return { id, name, select, row: this.panel.appendChild(make("label", {}, name, select)), shown: "" };
    });
    this.button.onclick = () => { this.open = !this.open; };
  }

  get open() {
    return !this.panel.hidden;
  }

  set open(open) {
    if (!open && this.panel.matches(":focus-within")) this.button.focus();
    this.panel.hidden = !open;
    this.button.setAttribute("aria-expanded", String(open));
  }

  /** Closes the panel at Escape, and at a click elsewhere. @param {Event} event */
  dismiss(event) {
    const inside = event.composedPath().some((target) => target === this.panel || target === this.button);
    if (event instanceof KeyboardEvent ? event.key === "Escape" : !inside) this.open = false;
  }

  /** A list that is open is left alone while nothing changes. @param {Record<string, Offer>} offers by id */
  show(offers) {
    for (const entry of this.#rows) {
      const { name, choices, chosen } = offers[entry.id], shown = JSON.stringify(offers[entry.id]);
      if (shown === entry.shown) continue;
      entry.shown = shown;
      entry.row.hidden = entry.select.hidden = choices.length === 0;
      setText(entry.name, name);
      entry.select.replaceChildren(...choices.map((text, i) => new Option(text, String(i), false, i === chosen)));
    }
    this.button.hidden = this.#rows.every(({ row }) => row.hidden);
    if (this.button.hidden) this.open = false;
  }
}

/** Names video renditions by their shorter side, and by their bitrate where that is not enough.
 * @param {import("../media/catalog.js").Rendition[]} renditions */
export function videoLabels(renditions) {
  return renditions.map(({ label, width, height, bitrate, name }) => {
    if (label || !height) return label || name;
    const size = `${Math.min(width || height, height)}p`;
    if (renditions.filter((r) => r.height === height).length === 1) return size;
    return `${size}, ${bitrate ? `${Math.round(bitrate / 1000)} kbit/s` : name}`;
  });
}

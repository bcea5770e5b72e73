// The demo's slider for the price of the direct link, and what the links in use cost.

import { costOf, dollars } from "./cost.js";

/** @typedef {import("./route.js").Mesh} Mesh */

/** Milliseconds after a change in which the server may still report the price before it. */
const SETTLING = 2000;

export class PriceView {
  #panel;
  #slider;
  #changed = -Infinity; // when the visitor last moved the slider

  /** @param {HTMLElement} panel @param {(path: string) => Promise<unknown>} act is given the path to post to, after a drag */
  constructor(panel, act) {
    this.#panel = panel;
    this.#slider = /** @type {HTMLInputElement} */ (panel.querySelector("input"));
    let posted = /** @type {Promise<unknown>} */ (Promise.resolve());
    this.#slider.addEventListener("input", () => {
      this.#changed = performance.now();
      this.#showPrice();
    });
    this.#slider.addEventListener("change", () => {
      this.#changed = performance.now();
      posted = posted.then(() => act(`price/${this.#slider.value}`)); // in order, so that the last price stays
    });
  }

  /** @param {Mesh} mesh @param {string[][]} routes of the viewers */
  show({ price, links }, routes) {
    if (!price) return;
    this.#panel.hidden = false;
    this.#slider.min = String(price.min);
    this.#slider.max = String(price.max);
    const held = this.#slider.matches(":active") || performance.now() - this.#changed < SETTLING;
    if (!held) this.#slider.value = String(price.cents); // another page may have set it
    this.#write("#between", price.between.join(" and "));
    this.#showPrice();
    const cost = costOf(links, routes);
    const saving = cost > 0 && cost < price.cents ? `, ${Math.round(100 * (1 - cost / price.cents))} % less than the direct link` : "";
    this.#write("#cost", `The links in use cost ${dollars(cost)} a gigabyte${saving}.`);
  }

  #showPrice() {
    const text = dollars(this.#slider.valueAsNumber);
    this.#slider.setAttribute("aria-valuetext", text);
    this.#write("#asked", text);
  }

  /** Changes a text only if it differs, since screen readers read each change. @param {string} selector @param {string} text */
  #write(selector, text) {
    const element = /** @type {Element} */ (this.#panel.querySelector(selector));
    if (element.textContent !== text) element.textContent = text;
  }
}

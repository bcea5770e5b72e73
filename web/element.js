// What our custom elements share. Importing one does nothing on a server, which has no DOM.

/** The base class of our elements. @type {typeof HTMLElement} */
export const BaseElement = globalThis.HTMLElement ?? class {};

/** Registers an element, unless another copy of this module has. @param {string} tag @param {CustomElementConstructor} element */
export function define(tag, element) {
  if (globalThis.customElements && !customElements.get(tag)) customElements.define(tag, element);
}

/** Makes an element without parsing HTML, which Trusted Types forbid.
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag @param {Record<string, string>} [attributes] @param {...(Node | string)} children */
export function make(tag, attributes = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  element.append(...children);
  return element;
}

/** Returns a function that returns the same style sheet each time. Pages that forbid inline styles accept such a sheet.
 * @param {string} css @returns {() => CSSStyleSheet} */
export function styleSheet(css) {
  let sheet = /** @type {CSSStyleSheet | null} */ (null);
  return () => {
    if (!sheet) (sheet = new CSSStyleSheet()).replaceSync(css);
    return sheet;
  };
}

/** Sets an attribute as its property was set; null and undefined remove it.
 * @param {Element} element @param {string} name @param {unknown} value */
export function reflect(element, name, value) {
  if (value === null || value === undefined) element.removeAttribute(name);
  else element.setAttribute(name, String(value));
}

/** Passes properties that a page set before the element was defined to their setters, which they would otherwise hide.
 * @param {HTMLElement} element */
export function adoptProperties(element) {
  for (const [name, value] of Object.entries(element)) {
    if (!(name in Object.getPrototypeOf(element))) continue;
    Reflect.deleteProperty(element, name);
    Reflect.set(element, name, value);
  }
}

/** Changes a text only if it differs, since screen readers announce each change. @param {Node} node @param {string} text */
export function setText(node, text) {
  if (node.textContent !== text) node.textContent = text;
}

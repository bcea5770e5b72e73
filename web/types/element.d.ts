/** The base class of our elements. @type {typeof HTMLElement} */
export declare const BaseElement: typeof HTMLElement;
/** Registers an element, unless another copy of this module has. @param {string} tag @param {CustomElementConstructor} element */
export declare function define(tag: string, element: CustomElementConstructor): void;
/** Makes an element without parsing HTML, which Trusted Types forbid.
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag @param {Record<string, string>} [attributes] @param {...(Node | string)} children */
export declare function make<Tag extends keyof HTMLElementTagNameMap>(tag: Tag, attributes?: Record<string, string>, ...children: (Node | string)[]): HTMLElementTagNameMap[Tag];
/** Returns a function that returns the same style sheet each time. Pages that forbid inline styles accept such a sheet.
 * @param {string} css @returns {() => CSSStyleSheet} */
export declare function styleSheet(css: string): () => CSSStyleSheet;
/** Sets an attribute as its property was set; null and undefined remove it.
 * @param {Element} element @param {string} name @param {unknown} value */
export declare function reflect(element: Element, name: string, value: unknown): void;
/** Passes properties that a page set before the element was defined to their setters, which they would otherwise hide.
 * @param {HTMLElement} element */
export declare function adoptProperties(element: HTMLElement): void;
/** Changes a text only if it differs, since screen readers announce each change. @param {Node} node @param {string} text */
export declare function setText(node: Node, text: string): void;

export declare class Viewport {
    #private;
    /** Watches an element until the signal aborts. @param {HTMLElement} host @param {() => void} changed @param {AbortSignal} signal */
    constructor(host: HTMLElement, changed: () => void, signal: AbortSignal);
    /** Whether the player is in or near the viewport. An element with display: none is not. */
    get onScreen(): boolean;
    /** Whether the browser draws the page. Chromium does not in a frame of another origin that is off screen. Ask again and again. */
    get drawn(): boolean;
    /** Width and height in device pixels, at least 1. */
    get pixels(): number[];
}

// Tells how large the player is on the screen, and whether anybody can see it.

/** Milliseconds for which a player that has left the viewport still counts as visible, since it may be back at once. */
const GRACE = 2000;

/** How close to the viewport a player counts as visible, so that video is back before the player has scrolled in. */
const MARGIN = "100%";

export class Viewport {
  #host;
  #box = /** @type {number[] | null} */ (null); // the last size that was not empty, in CSS pixels; null = not measured yet
  #leftAt = /** @type {number | null} */ (null); // when the player left the viewport; null = it is in it
  #frame = /** @type {{ id: number, askedAt: number } | null} */ (null); // a request for an animation frame that is open

  /** Watches an element until the signal aborts. @param {HTMLElement} host @param {() => void} changed @param {AbortSignal} signal */
  constructor(host, changed, signal) {
    this.#host = host;
    const resizes = new ResizeObserver(([{ contentRect: { width, height } }]) => {
      if (width > 0 && height > 0) this.#box = [width, height];
    });
    const crossings = new IntersectionObserver((entries) => {
      this.#leftAt = entries.at(-1)?.isIntersecting ? null : this.#leftAt ?? performance.now();
      changed();
    }, { rootMargin: MARGIN });
    for (const observer of [resizes, crossings]) {
      observer.observe(host);
      signal.addEventListener("abort", () => observer.disconnect());
    }
    document.addEventListener("visibilitychange", changed, { signal });
    signal.addEventListener("abort", () => cancelAnimationFrame(this.#frame?.id ?? 0));
  }

  /** Whether the player is in or near the viewport. An element with display: none is not. */
  get onScreen() {
    return this.#leftAt === null || performance.now() - this.#leftAt < GRACE;
  }

  /** Whether the browser draws the page. Chromium does not in a frame of another origin that is off screen. Ask again and again. */
  get drawn() {
    const now = performance.now();
    this.#frame ??= { id: requestAnimationFrame(() => { this.#frame = null; }), askedAt: now };
    return now - this.#frame.askedAt < GRACE;
  }

  /** Width and height in device pixels, at least 1. */
  get pixels() {
    this.#box ??= [this.#host.clientWidth, this.#host.clientHeight]; // observers report only when the page is drawn
    return this.#box.map((length) => Math.max(length * devicePixelRatio, 1));
  }
}

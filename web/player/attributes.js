// The properties of <moq-player> that reflect its attributes.

import { BaseElement, reflect } from "../element.js";

/** The most that the attribute buffer can ask for, in seconds. */
const MAX_BUFFER = 5;

/** The value of an attribute that is on by default. @param {boolean | "none"} value */
const offOrDefault = (value) => (value === false || value === "none" ? "none" : null);

export class PlayerAttributes extends BaseElement {
  get src() { return this.getAttribute("src") ?? ""; }
  set src(value) { reflect(this, "src", value); }
  get also() { return this.getAttribute("also") ?? ""; }
  set also(value) { reflect(this, "also", value); }
  get api() { return this.getAttribute("api") ?? ""; }
  set api(value) { reflect(this, "api", value); }
  get stream() { return this.getAttribute("stream") ?? ""; }
  set stream(value) { reflect(this, "stream", value); }
  get token() { return this.getAttribute("token") ?? ""; }
  set token(value) { reflect(this, "token", value); }
  get certificate() { return this.getAttribute("certificate") ?? ""; }
  set certificate(value) { reflect(this, "certificate", value); }
  get websocket() { return this.getAttribute("websocket") ?? ""; }
  set websocket(value) { reflect(this, "websocket", value); }
  get run() { return this.getAttribute("run") ?? ""; }
  set run(value) { reflect(this, "run", value); }
  get hls() { return this.getAttribute("hls") ?? ""; }
  set hls(value) { reflect(this, "hls", value); }
  get poster() { return this.getAttribute("poster") ?? ""; }
  set poster(value) { reflect(this, "poster", value); }
  get muted() { return this.hasAttribute("muted"); }
  set muted(value) { this.toggleAttribute("muted", Boolean(value) || String(value) === ""); } // "" is how templates say yes

  /** From 0 to 1. */
  get volume() {
    const volume = Number.parseFloat(this.getAttribute("volume") ?? "");
    return Number.isNaN(volume) ? 1 : Math.min(Math.max(volume, 0), 1);
  }
  set volume(value) { reflect(this, "volume", value); }

  /** Seconds of a live broadcast to buffer at least, up to 5: more latency, fewer interruptions. 0 = as little as the line allows. */
  get buffer() { return Math.min(Math.max(Number.parseFloat(this.getAttribute("buffer") ?? "") || 0, 0), MAX_BUFFER); }
  set buffer(value) { reflect(this, "buffer", value); }

  /** Whether the player shows its own controls. @returns {boolean} */
  get controls() { return this.getAttribute("controls") !== "none"; }
  /** @param {boolean | "none"} value */
  set controls(value) { reflect(this, "controls", offOrDefault(value)); }

  /** Whether a source plays as soon as it is loaded. Unlike a video element's, it is on by default. @returns {boolean} */
  get autoplay() { return this.getAttribute("autoplay") !== "none"; }
  /** @param {boolean | "none"} value */
  set autoplay(value) { reflect(this, "autoplay", offOrDefault(value)); }

  /** Whether the player uses the page's media session while it is audible. @returns {boolean} */
  get mediasession() { return this.getAttribute("mediasession") !== "none"; }
  /** @param {boolean | "none"} value */
  set mediasession(value) { reflect(this, "mediasession", offOrDefault(value)); }
}

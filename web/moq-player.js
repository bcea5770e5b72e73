// <moq-player src="https://relay.example/cam.hang"></moq-player> plays a broadcast. With api and stream instead of src it
// asks the control API for a seat, and moves to another relay when the nearest fails.
//
//   <script type="module" src="https://relay.example/play/moq-player.js"></script>
//   <moq-player src="https://relay.example/cam.hang"></moq-player>
//
// Attributes: src and also, further relays; or api and stream; token; certificate, the SHA-256 of one that nobody has signed; websocket, where the relay takes
// WebSockets if not at the same address; muted; volume, 0 to 1.

import { API } from "./api.js";
import { Chooser } from "./chooser.js";
import * as buffers from "./media/buffers.js";
import * as codecs from "./media/codecs.js";
import { Film } from "./media/film.js";
import { Meter } from "./meter.js";
import { Connection } from "./qmux/connection.js";
import { sources } from "./sources.js";

const AGAIN = 3000; // milliseconds until a seat is asked for again

const style = new CSSStyleSheet(); // which pages that forbid inline styles take as well
style.replaceSync(`
  :host { display: block; position: relative; background: #000; color: #fff; font: 14px system-ui, sans-serif; aspect-ratio: 16 / 9; overflow: hidden }
  canvas, video { width: 100%; height: 100%; object-fit: contain; display: block }
  [hidden] { display: none !important }
  #bar { position: absolute; inset: auto 0 0; display: flex; gap: 8px; align-items: center; padding: 24px 8px 8px; background: linear-gradient(transparent, #000a); opacity: 0; transition: opacity .2s }
  :host(:hover) #bar, :host(:focus-within) #bar, #bar.stay { opacity: 1 }
  button, select { font: inherit; color: inherit; background: #0008; border: 1px solid #fff6; border-radius: 4px; padding: 4px 8px; min-height: 32px }
  button:focus-visible, select:focus-visible, input:focus-visible { outline: 2px solid #6cf }
  select option { color: #000 }
  #state { flex: 1; margin: 0; text-shadow: 0 0 2px #000 }
  #facts { position: absolute; inset: 8px auto auto 8px; margin: 0; padding: 8px; background: #000b; border-radius: 4px; white-space: pre }
`);

const page = `
<canvas width="640" height="360" role="img" aria-label="The live broadcast"></canvas>
<video hidden playsinline muted></video>
<pre id="facts" hidden></pre>
<div id="bar" class="stay">
  <p id="state" role="status">Connecting…</p>
  <select id="quality" aria-label="Quality" hidden></select>
  <button id="sound" type="button">Sound on</button>
  <button id="details" type="button" aria-pressed="false">Details</button>
  <button id="full" type="button">Full screen</button>
</div>`;

export class MoqPlayer extends HTMLElement {
  static observedAttributes = ["muted", "volume", "src", "also", "api", "stream", "token", "certificate", "websocket"];
  #film = /** @type {Film | null} */ (null);
  #engine = /** @type {any} */ (null);
  #chooser = /** @type {Chooser | null} */ (null);
  #over = new AbortController();
  #relay = "";
  #frames = 0;
  #pts = 0;
  #lastFrame = 0;
  #stale = false;
  #meter = new Meter();
  #link = /** @type {import("./chooser/link.js").Link | null} */ (null); // the newest
  /** A relay's URL for WebSockets, for pages that know more than the attribute websocket can say.
   * @type {((url: string) => string) | undefined} */
  webSocket;

  connectedCallback() {
    this.#over = new AbortController();
    const { signal } = this.#over, root = this.shadowRoot ?? this.attachShadow({ mode: "open" });
    root.innerHTML = page;
    root.adoptedStyleSheets = [style];
    this.#open(codecs.works);
    this.#$("sound").addEventListener("click", () => this.#toggleSound(), { signal });
    this.#$("details").addEventListener("click", () => this.#toggleDetails(), { signal });
    this.#$("full").addEventListener("click", () => this.#fullScreen(), { signal });
    this.#$("quality").addEventListener("change", () => { this.#film.quality.fixed = Number(this.#$("quality").value); }, { signal });
    this.addEventListener("keydown", (event) => this.#key(event), { signal });
    document.addEventListener("visibilitychange", () => { this.#film.hidden = document.hidden; }, { signal });
    const timer = setInterval(() => this.#refresh(), 500);
    signal.addEventListener("abort", () => clearInterval(timer));
    this.#run(signal);
  }

  disconnectedCallback() {
    this.#over.abort();
    this.#chooser?.close();
    this.#film?.close();
  }

  /** @param {string} name @param {string | null} before @param {string | null} now */
  attributeChangedCallback(name, before, now) {
    if (!this.#engine) return;
    if (name === "muted" || name === "volume") return this.#setVolume();
    if (before === now || this.#stale) return;
    this.#stale = true; // frameworks set several, one after the other
    queueMicrotask(() => {
      this.#stale = false;
      if (!this.isConnected) return;
      this.disconnectedCallback();
      this.connectedCallback();
    });
  }

  #setVolume() {
    this.#engine.volume = this.hasAttribute("muted") ? 0 : Number(this.getAttribute("volume") ?? 1);
  }

  #toggleSound() {
    this.toggleAttribute("muted", this.#audible);
    this.#setVolume(); // the browser may have muted it, and the attribute not have changed
  }

  /** The relays to choose from, as the API lists them. */
  get relays() {
    return this.#chooser?.relays ?? [];
  }

  /** What an engineer asks about: the latency (null: unknown), how far behind the newest frame it plays, frames shown, relay,
   * transport ("": none), bits a second. */
  get stats() {
    const taken = this.#film?.taken(this.#pts) ?? null;
    return {
      latency: taken === null ? null : this.#lastFrame - taken, behind: this.#engine?.behind ?? 0, frames: this.#frames,
      relay: this.#relay, transport: this.#transport, bitrate: this.#meter.bitrate(performance.now()), playing: this.#film?.flows ?? false, sound: this.#audible,
      quality: this.#film?.qualities.list[this.#film.qualities.now]?.height ?? 0,
    };
  }

  get #transport() {
    if (!this.#link || this.#link.signal.aborted) return "";
    return this.#link.transport instanceof Connection ? "WebSocket" : "WebTransport";
  }

  get #audible() {
    return !this.hasAttribute("muted") && (this.#engine?.audible ?? false);
  }

  /** @param {string} id @returns {any} */
  #$(id) {
    return this.shadowRoot.getElementById(id);
  }

  /** Sets up what decodes. @param {boolean} byCodecs */
  #open(byCodecs) {
    const canvas = this.shadowRoot.querySelector("canvas"), video = this.shadowRoot.querySelector("video");
    const shown = (/** @type {number} */ pts) => {
      if (pts === this.#pts) return;
      this.#pts = pts;
      this.#frames++;
      this.#lastFrame = performance.timeOrigin + performance.now();
    };
    const failed = (/** @type {Error} */ err) => {
      if (byCodecs && buffers.works) return this.#change();
      this.#say(err.message);
    };
    canvas.hidden = !byCodecs;
    video.hidden = byCodecs;
    this.#engine = byCodecs ? new codecs.Codecs({ canvas, shown, failed, sounds: () => this.#refresh() }) : new buffers.Buffers({ video, shown, failed });
    this.#setVolume();
    const { open } = this.#engine;
    this.#engine.open = (/** @type {any} */ rendition, /** @type {Uint8Array} */ payload, /** @type {any[]} */ ...rest) => {
      this.#meter.came(performance.now(), payload.length);
      return open.call(this.#engine, rendition, payload, ...rest);
    };
    this.#film = new Film(this.#engine);
    this.#film.addEventListener("failed", (event) => failed(/** @type {CustomEvent} */ (event).detail));
    this.#film.addEventListener("end", () => this.#say("The broadcast has ended"));
  }

  /** The decoders do not take it: the browser's player may. */
  #change() {
    this.#film.close();
    this.#open(false);
    this.#chooser?.close(); // #run goes on with another
  }

  /** @param {string} text */
  #say(text) {
    if (this.#$("state").textContent !== text) this.#$("state").textContent = text; // screen readers read each change
  }

  /** Gets a seat where the API gives them, and plays, again and again. @param {AbortSignal} signal */
  async #run(signal) {
    while (!signal.aborted) {
      try {
        const { descriptor, api, names } = await this.#seat();
        if (signal.aborted) return;
        const chooser = new Chooser(descriptor, { api, webSocket: this.#sockets, play: (link) => {
          this.#link = link;
          return this.#film.play(link, names?.get(link.relay.url) ?? descriptor.broadcast);
        } });
        this.#chooser = chooser;
        chooser.addEventListener("relay", (event) => {
          const { detail } = /** @type {CustomEvent} */ (event);
          this.#relay = detail.url;
          this.dispatchEvent(new CustomEvent("relay", { detail }));
        });
        chooser.addEventListener("waiting", (event) => {
          const { detail } = /** @type {CustomEvent} */ (event), { full, position } = detail;
          this.dispatchEvent(new CustomEvent("waiting", { detail }));
          this.#say(position ? `Waiting for a seat, ${position} in line` : full ? "The stream is full" : "No relay answers, trying again");
        });
        await chooser.run();
      } catch (err) {
        if (signal.aborted) return;
        this.#say(`Cannot play: ${err.message}`);
        this.dispatchEvent(new CustomEvent("refused", { detail: err }));
        await new Promise((wake) => { setTimeout(wake, AGAIN); });
      }
    }
  }

  get #sockets() {
    const at = this.getAttribute("websocket");
    if (this.webSocket || at === null) return this.webSocket;
    const own = this.getAttribute("also") && !this.getAttribute("stream") ? new URL(this.getAttribute("src") ?? "", location.href).origin : null;
    return (/** @type {string} */ url) => (own && new URL(url).origin !== own ? url : new URL(at, location.href).href.replace(/^http/, "ws"));
  }

  /** @returns {Promise<{ descriptor: any, api?: API, names?: Map<string, string> }>} names: of the broadcast, by relay */
  async #seat() {
    const at = (/** @type {string} */ name) => this.getAttribute(name) ?? undefined;
    if (at("stream")) {
      const api = new API(new URL(at("api") ?? "/", location.href).href);
      return { descriptor: await api.admit(at("stream"), { signal: this.#over.signal, waiting: (detail) => {
        this.#say(`Waiting for a seat, ${detail.position} in line`);
        this.dispatchEvent(new CustomEvent("waiting", { detail }));
      } }), api };
    }
    const names = new Map(sources(at("src") ?? "", at("also") ?? "", location.href).map((url) => {
      const broadcast = decodeURIComponent(url.pathname.slice(1));
      url.pathname = "/";
      return [url.href, broadcast];
    }));
    const relays = [...names.keys()].map((url) => ({ url }));
    return { descriptor: { relays, token: at("token"), relay_cert_sha256: at("certificate") }, names };
  }

  #refresh() {
    const { stats } = this, sound = this.#$("sound"), state = this.#$("state");
    if (stats.playing) this.#say("Live");
    else if (state.textContent === "Live") this.#say("Waiting for the broadcast");
    this.#$("bar").classList.toggle("stay", !stats.playing || matchMedia("(hover: none)").matches);
    sound.textContent = this.#audible ? "Sound off" : "Sound on";
    const { list, now } = this.#film.qualities, choice = this.#$("quality");
    choice.hidden = list.length < 2;
    if (choice.options.length !== list.length + 1) {
      choice.replaceChildren(new Option("Automatic", "-1"), ...list.map((r, i) => new Option(r.label || `${r.height}p`, String(i))));
    }
    const ms = (/** @type {number | null} */ value) => (value === null ? "unknown" : `${Math.round(value)} ms`);
    this.#$("facts").textContent = [
      `latency        ${ms(stats.latency)}`, `behind newest  ${ms(stats.behind)}`, `frames shown   ${stats.frames}`,
      `picture        ${now < 0 ? "–" : `${list[now].codec}, ${list[now].width}×${list[now].height}`}`, `relay          ${stats.relay || "–"}`,
      `transport      ${stats.transport || "–"}`, `bitrate        ${Math.round(stats.bitrate / 1000)} kbit/s`,
    ].join("\n");
  }

  #toggleDetails() {
    const facts = this.#$("facts");
    facts.hidden = !facts.hidden;
    this.#$("details").setAttribute("aria-pressed", String(!facts.hidden));
  }

  #fullScreen() {
    if (document.fullscreenElement) document.exitFullscreen();
    else this.requestFullscreen?.();
  }

  /** @param {KeyboardEvent} event */
  #key(event) {
    const action = { m: () => this.#toggleSound(), f: () => this.#fullScreen(), i: () => this.#toggleDetails() }[event.key];
    if (!action || event.ctrlKey || event.metaKey || event.altKey) return;
    action();
    event.preventDefault();
  }
}

customElements.define("moq-player", MoqPlayer);

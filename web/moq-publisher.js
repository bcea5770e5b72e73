// <moq-publisher src="https://relay.example/cam.hang"></moq-publisher> publishes the camera or the screen.
//
//   <script type="module" src="https://relay.example/play/moq-publisher.js"></script>
//   <moq-publisher src="https://relay.example/cam.hang"></moq-publisher>
//
// Attributes: src, the relay with the broadcast as the path; also, further relays; token; certificate, the SHA-256 of one that nobody has signed; websocket,
// where the relay takes WebSockets if not at the same address; height of the camera's picture; share, the address of a page where others watch, "" = none; source, "camera" or "screen", to begin at
// once.

import { Broadcast } from "./broadcast.js";
import { missing, open } from "./publish/source.js";
import { Studio } from "./publish/studio.js";
import { serve } from "./publish/uplink.js";
import { serveAll } from "./publish/uplinks.js";
import { sources } from "./sources.js";

const style = new CSSStyleSheet();
style.replaceSync(`
  :host { display: block; color: #fff; background: #16181b; font: 14px/1.4 system-ui, sans-serif; border-radius: 8px; overflow: hidden }
  video { display: block; width: 100%; aspect-ratio: 16 / 9; object-fit: contain; background: #000 }
  video.mirror { transform: scaleX(-1) }
  [hidden] { display: none !important }
  div { display: flex; flex-wrap: wrap; gap: 8px; align-items: center; padding: 8px }
  p { margin: 0; flex: 1 1 12em }
  button, input { font: inherit; color: inherit; background: #2a2e34; border: 1px solid #6b7280; border-radius: 4px; padding: 4px 10px; min-height: 32px }
  input { flex: 1 1 12em; min-width: 0 }
  button:disabled { opacity: .5 }
  :focus-visible { outline: 2px solid #6cf; outline-offset: 1px }
`);

const page = `
<video hidden muted playsinline autoplay aria-label="What you publish"></video>
<div>
  <p id="state" role="status">Nothing is published</p>
  <button id="camera" type="button">Publish camera</button>
  <button id="screen" type="button">Publish screen</button>
  <button id="mute" type="button" aria-pressed="false" hidden>Mute</button>
  <button id="stop" type="button" hidden>Stop</button>
</div>
<div id="sharing" hidden>
  <input id="link" type="text" readonly aria-label="Link for viewers">
  <button id="copy" type="button">Copy link</button>
</div>`;

export class MoqPublisher extends HTMLElement {
  #studio = /** @type {Studio | null} */ (null);
  #over = new AbortController();
  #muted = false;
  #kind = "";
  #busy = false;

  connectedCallback() {
    if (!this.shadowRoot) {
      const root = this.attachShadow({ mode: "open" });
      root.innerHTML = page;
      root.adoptedStyleSheets = [style];
      for (const kind of /** @type {const} */ (["camera", "screen"])) this.#$(kind).addEventListener("click", () => this.publish(kind));
      this.#$("mute").addEventListener("click", () => { this.muted = !this.muted; });
      this.#$("stop").addEventListener("click", () => this.stop());
      this.#$("copy").addEventListener("click", () => this.#copy());
    }
    const lack = missing();
    for (const kind of ["camera", "screen"]) this.#$(kind).disabled = lack !== "";
    this.#$("screen").hidden = !navigator.mediaDevices?.getDisplayMedia; // phones have none
    if (lack) return this.#say(lack);
    const source = this.getAttribute("source");
    if (source === "camera" || source === "screen") this.publish(source);
  }

  disconnectedCallback() {
    this.stop();
  }

  /** What an engineer asks about: pictures encoded and left out, the transport ("" = not connected). */
  get stats() {
    return { pictures: 0, dropped: 0, sound: false, ...this.#studio?.stats, transport: this.#kind };
  }

  /** Whether viewers hear silence. */
  get muted() {
    return this.#muted;
  }

  set muted(muted) {
    this.#muted = muted;
    if (this.#studio) this.#studio.muted = muted;
    this.#$("mute").setAttribute("aria-pressed", String(muted));
  }

  /** Asks for the camera or the screen, and publishes it until stop. @param {"camera" | "screen"} source */
  async publish(source) {
    if (this.#busy) return;
    this.#busy = true;
    const over = new AbortController();
    this.#over = over;
    let broadcast = /** @type {Broadcast | null} */ (null), stream = /** @type {MediaStream | null} */ (null), said = "";
    const release = () => stream?.getTracks().forEach((track) => track.stop());
    try {
      const { urls, name } = this.#place();
      this.#say("Waiting for your permission");
      stream = await open(source, Number(this.getAttribute("height")) || 720);
      over.signal.addEventListener("abort", release);
      const failed = (/** @type {Error} */ err) => over.abort(err);
      if (over.signal.aborted) throw over.signal.reason;
      this.#preview(stream, source);
      stream.getVideoTracks()[0].addEventListener("ended", () => over.abort()); // the browser's own button, or a camera unplugged
      broadcast = new Broadcast("");
      this.#studio = new Studio(stream, this.#video, broadcast, failed);
      this.#studio.muted = this.#muted;
      this.#show(true, name);
      this.#say("Connecting…");
      const quit = new AbortController(); // after the viewers have been told
      const ended = new Promise((end) => { over.signal.addEventListener("abort", end); });
      const uplinks = urls.map((url, i) => serve.bind(null, url, { ...this.#access, ...(i > 0 && { webSocket: undefined }) }, broadcast, quit.signal));
      const served = serveAll(uplinks, (kind) => this.#connected(kind));
      await Promise.race([served, ended]).finally(async () => {
        this.#studio.close();
        await broadcast.close();
        quit.abort();
      });
      if (over.signal.reason instanceof Error && over.signal.reason.name !== "AbortError") throw over.signal.reason;
    } catch (err) {
      if (err !== over.signal.reason || err.name !== "AbortError") said = err.message;
    }
    release();
    this.#studio?.close();
    this.#studio = null;
    this.#video.srcObject = null;
    this.#kind = "";
    this.#busy = false;
    this.#show(false, "");
    this.#say(said || "Nothing is published");
  }

  /** Ends what is published. */
  stop() {
    this.#over.abort();
  }

  get #access() {
    const at = (/** @type {string} */ name) => this.getAttribute(name) ?? undefined, socket = at("websocket");
    const webSocket = socket === undefined ? undefined : () => new URL(socket, location.href).href.replace(/^http/, "ws");
    return { token: at("token"), hashes: at("certificate")?.split(","), webSocket };
  }

  /** The addresses in src and also, and the broadcast that they name. */
  #place() {
    const urls = sources(this.getAttribute("src") ?? "", this.getAttribute("also") ?? "", location.href), name = decodeURIComponent(urls[0].pathname.slice(1));
    if (!name) throw new Error("The page does not say what the broadcast is called: src has no path");
    return { urls: urls.map((url) => url.href), name };
  }

  /** @param {MediaStream} stream @param {string} source */
  #preview(stream, source) {
    const video = this.#video;
    video.srcObject = stream;
    video.classList.toggle("mirror", source === "camera");
    video.play().catch(() => {});
  }

  /** @param {"WebTransport" | "WebSocket" | ""} kind */
  #connected(kind) {
    this.#kind = kind;
    this.#say(kind ? "You are live" : "The relay does not answer, trying again");
    this.dispatchEvent(new Event(kind ? "live" : "lost"));
  }

  /** @param {boolean} publishing @param {string} name of the broadcast */
  #show(publishing, name) {
    this.#video.hidden = !publishing;
    for (const id of ["mute", "stop"]) this.#$(id).hidden = !publishing;
    for (const id of ["camera", "screen"]) this.#$(id).hidden = publishing || (id === "screen" && !navigator.mediaDevices?.getDisplayMedia);
    const link = this.getAttribute("share") ?? `${new URL(this.getAttribute("src") ?? "", location.href).origin}/#${encodeURI(name)}`;
    this.#$("sharing").hidden = !publishing || link === "";
    this.#$("link").value = link && new URL(link, location.href).href;
  }

  async #copy() {
    const link = this.#$("link");
    link.select();
    await navigator.clipboard.writeText(link.value).then(() => this.#say("The link is copied"), () => {});
  }

  /** @param {string} text */
  #say(text) {
    if (this.#$("state").textContent !== text) this.#$("state").textContent = text; // screen readers read each change
  }

  get #video() {
    return this.shadowRoot.querySelector("video");
  }

  /** @param {string} id @returns {any} */
  #$(id) {
    return this.shadowRoot.getElementById(id);
  }
}

customElements.define("moq-publisher", MoqPublisher);

// <moq-publisher src="https://relay.example/cam.hang"></moq-publisher> publishes the camera or the screen.
//
//   <script type="module" src="https://relay.example/play/bundle/moq-publisher.js"></script>
//   <moq-publisher src="https://relay.example/cam.hang"></moq-publisher>
//
// docs/reference/embedding.md lists its attributes, properties and events.

import { API } from "./api.js";
import { Broadcast } from "./broadcast.js";
import { adoptProperties, BaseElement, define, reflect } from "./element.js";
import { DataTracks } from "./publish/datatracks.js";
import { Panel } from "./publish/panel.js";
import { missing, open, release } from "./publish/source.js";
import { Studio } from "./publish/studio.js";
import { Tokens } from "./publish/tokens.js";
import { serve } from "./publish/uplink.js";
import { serveAll } from "./publish/uplinks.js";
import { sources } from "./sources.js";

/** Attributes that choose the devices. */
const DEVICES = ["camera", "microphone", "facing", "height"];

export class MoqPublisher extends BaseElement {
  static observedAttributes = ["muted", "token", ...DEVICES];
  #made = /** @type {Panel | null} */ (null);
  #studio = /** @type {Studio | null} */ (null);
  #over = new AbortController();
  #previewed = /** @type {Promise<MediaStream | null> | null} */ (null);
  #tokens = new Tokens();
  #data = new DataTracks();
  #kind = "";
  #busy = false;
  #list = async () => this.#panel.offer(await navigator.mediaDevices.enumerateDevices());

  constructor() {
    super();
    adoptProperties(this);
    this.#tokens.set(this.token); // attributes that are set during an upgrade cause no callback
  }

  connectedCallback() {
    const lack = missing();
    if (lack) return this.#panel.disable(lack);
    this.#panel.muted = this.muted;
    navigator.mediaDevices.addEventListener("devicechange", this.#list);
    const source = this.getAttribute("source");
    if (source === "camera" || source === "screen") this.publish(source);
  }

  disconnectedCallback() {
    navigator.mediaDevices?.removeEventListener("devicechange", this.#list);
    this.stop();
  }

  /** @param {string} name @param {string | null} before @param {string | null} now */
  attributeChangedCallback(name, before, now) {
    if (name === "token" && before !== now) this.#tokens.set(this.token);
    if (DEVICES.includes(name) && this.#previewed && before !== now) this.preview();
    if (this.#studio) this.#studio.muted = this.muted;
    if (this.#made) this.#made.muted = this.muted;
  }

  get src() { return this.getAttribute("src") ?? ""; }
  set src(value) { reflect(this, "src", value); }
  get also() { return this.getAttribute("also") ?? ""; }
  set also(value) { reflect(this, "also", value); }
  get token() { return this.getAttribute("token") ?? ""; }
  set token(value) { reflect(this, "token", value); }
  get api() { return this.getAttribute("api") ?? ""; }
  set api(value) { reflect(this, "api", value); }
  get certificate() { return this.getAttribute("certificate") ?? ""; }
  set certificate(value) { reflect(this, "certificate", value); }
  get camera() { return this.getAttribute("camera") ?? ""; }
  set camera(value) { reflect(this, "camera", value); }
  get microphone() { return this.getAttribute("microphone") ?? ""; }
  set microphone(value) { reflect(this, "microphone", value); }
  get facing() { return this.getAttribute("facing") ?? ""; }
  set facing(value) { reflect(this, "facing", value); }

  /** What an engineer asks about: pictures encoded and left out, the transport ("" = not connected). */
  get stats() {
    return { pictures: 0, dropped: 0, sound: false, ...this.#studio?.stats, transport: this.#kind };
  }

  /** The timestamp that a frame captured now gets, in seconds; null = no video is being published.
   * @returns {number | null} */
  get mediaTime() {
    const time = this.#studio?.mediaTime ?? null;
    return time === null ? null : time / 1000;
  }

  /** Adds a timeline of events to this broadcast and to later ones. */
  timedEvents() {
    return this.#data.events();
  }

  /** Adds a track of messages to this broadcast and to later ones. @param {string} name */
  dataTrack(name) {
    return this.#data.messages(name);
  }

  /** Whether viewers hear silence. */
  get muted() {
    return this.hasAttribute("muted");
  }

  set muted(muted) {
    this.toggleAttribute("muted", Boolean(muted));
  }

  /** Shows the camera and the level of the microphone, and publishes nothing. */
  async preview() {
    if (this.#busy) return;
    const panel = this.#panel;
    panel.say("Waiting for your permission");
    const asked = Promise.resolve(this.#previewed).then((before) => {
      release(before); // a phone opens one camera at a time
      return this.#previewed === asked ? this.#open("camera") : null;
    }).catch((err) => {
      if (this.#previewed === asked) this.#idle(err.message);
      return null;
    });
    this.#previewed = asked;
    const stream = await asked;
    if (!stream || this.#previewed !== asked) return; // whoever has replaced it takes the stream
    panel.show("preview", stream);
    panel.say("Preview: nobody sees this yet");
    await this.#list();
  }

  /** Asks for the camera or the screen, and publishes it until stop. @param {"camera" | "screen"} source */
  async publish(source) {
    if (this.#busy) return;
    this.#busy = true;
    const over = new AbortController();
    this.#over = over;
    let broadcast = /** @type {Broadcast | null} */ (null), stream = /** @type {MediaStream | null} */ (null), said = "";
    const previewed = this.#previewed;
    this.#previewed = null;
    try {
      if (previewed) stream = await previewed;
      const { urls, name } = this.#place();
      if (source !== "camera" || !stream?.active) release(stream);
      this.#panel.say("Waiting for your permission");
      if (!stream?.active) stream = await this.#open(source);
      over.signal.addEventListener("abort", () => release(stream));
      const failed = (/** @type {Error} */ err) => over.abort(err);
      if (over.signal.aborted) throw over.signal.reason;
      this.#panel.show("live", stream, { camera: source === "camera", link: this.#link(name) });
      stream.getVideoTracks()[0].addEventListener("ended", () => over.abort()); // the browser's own button, or a camera unplugged
      broadcast = new Broadcast("");
      this.#studio = new Studio(stream, this.#panel.video, broadcast, failed, this.lang);
      this.#studio.muted = this.muted;
      this.#studio.ticked = () => this.#data.advance();
      this.#data.carrier = this.#studio;
      this.#panel.say("Connecting…");
      const quit = new AbortController(); // after the viewers have been told
      const ended = new Promise((end) => { over.signal.addEventListener("abort", end); });
      if (this.api) this.#renewTokens(quit.signal);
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
    release(stream);
    this.#studio?.close();
    this.#studio = this.#data.carrier = null;
    this.#kind = "";
    this.#busy = false;
    this.#idle(said);
  }

  /** Ends what is published or previewed. */
  stop() {
    this.#over.abort();
    if (!this.#previewed) return;
    this.#previewed.then(release);
    this.#idle("");
  }

  /** @param {string} trouble "" = none */
  #idle(trouble) {
    this.#previewed = null;
    this.#panel.show("idle", null);
    this.#panel.say(trouble || "Nothing is published");
  }

  /** @param {"camera" | "screen"} source */
  #open(source) {
    const { camera, microphone, facing } = this;
    return open(source, Number(this.getAttribute("height")) || 720, { camera, microphone, facing });
  }

  get #panel() {
    return this.#made ??= new Panel(this, {
      preview: () => this.preview(),
      publish: (source) => this.publish(source),
      toggleMute: () => { this.muted = !this.muted; },
      stop: () => this.stop(),
      choose: (kind, id) => this.setAttribute(kind, id),
      face: (facing) => Object.assign(this, { camera: null, facing }),
    });
  }

  get #access() {
    const at = (/** @type {string} */ name) => this.getAttribute(name) ?? undefined, socket = at("websocket");
    const webSocket = socket === undefined ? undefined : () => new URL(socket, location.href).href.replace(/^http/, "ws");
    return { tokens: this.#tokens, hashes: at("certificate")?.split(","), webSocket };
  }

  /** Renews the token at the control API until signal aborts. @param {AbortSignal} signal */
  #renewTokens(signal) {
    const api = new API(new URL(this.api, location.href).href);
    this.#tokens.keepFresh(api, signal, (token) => this.dispatchEvent(new CustomEvent("token", { detail: { token } })));
  }

  /** The addresses in src and also, and the broadcast that they name. */
  #place() {
    const urls = sources(this.getAttribute("src") ?? "", this.getAttribute("also") ?? "", location.href), name = decodeURIComponent(urls[0].pathname.slice(1));
    if (!name) throw new Error("The page does not say what the broadcast is called: src has no path");
    return { urls: urls.map((url) => url.href), name };
  }

  /** @param {"WebTransport" | "WebSocket" | ""} kind */
  #connected(kind) {
    this.#kind = kind;
    this.#panel.say(kind ? "You are live" : "The relay does not answer, trying again");
    this.dispatchEvent(new Event(kind ? "live" : "lost"));
  }

  /** The page where others watch; "" = none. @param {string} name of the broadcast */
  #link(name) {
    const link = this.getAttribute("share") ?? `${new URL(this.src, location.href).origin}/#${encodeURI(name)}`;
    return link && new URL(link, location.href).href;
  }
}

define("moq-publisher", MoqPublisher);

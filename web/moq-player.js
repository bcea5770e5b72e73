// <moq-player src="https://relay.example/cam.hang"></moq-player> plays a broadcast. With api and stream instead of src it
// asks the control API for a seat, and moves to another relay when the nearest fails.
//
//   <script type="module" src="https://relay.example/play/bundle/moq-player.js"></script>
//   <moq-player src="https://relay.example/cam.hang"></moq-player>
//
// It behaves like a media element that plays live. docs/embedding.md lists its attributes, properties and events.

import { adoptProperties, BaseElement, define, reflect } from "./element.js";
import { Awake } from "./player/awake.js";
import { Controls } from "./player/controls.js";
import { factsOf } from "./player/facts.js";
import { Screen } from "./player/screen.js";
import { Seat } from "./player/seat.js";
import { isError, stateOf } from "./player/state.js";
import { fill, WORDS } from "./player/words.js";
import { Connection } from "./qmux/connection.js";

/** Milliseconds between two looks at the state. */
const REFRESH = 250;

/** Attributes that say what to play: a change starts anew. */
const SOURCE = ["src", "also", "api", "stream", "token", "certificate", "websocket"];

export class MoqPlayer extends BaseElement {
  static observedAttributes = ["muted", "volume", "poster", "controls", ...SOURCE];
  #controls = /** @type {Controls | null} */ (null);
  #screen = /** @type {Screen | null} */ (null);
  #seat = /** @type {Seat | null} */ (null);
  #awake = new Awake();
  #over = new AbortController();
  #stale = false;
  #paused = false;
  #audioTrack = "";
  #words = WORDS;
  #webSocket = /** @type {((url: string) => string) | undefined} */ (undefined);
  #state = /** @type {import("./player/state.js").State} */ ("unset");
  #text = "";
  #size = "0,0";
  #began = /** @type {number | null} */ (null); // when media first came
  #time = 0;

  constructor() {
    super();
    adoptProperties(this);
  }

  connectedCallback() {
    const controls = this.#controls ??= this.#makeControls();
    const { signal } = this.#over = new AbortController();
    const screen = this.#screen = new Screen(controls, () => queueMicrotask(() => this.#refresh()));
    const seat = this.#seat = new Seat({
      attribute: (name) => this.getAttribute(name), webSocket: () => this.#webSocket, play: (link, name) => screen.film.play(link, name),
      tell: (type, detail) => {
        this.#refresh();
        this.dispatchEvent(new CustomEvent(type, { detail }));
      },
    });
    screen.film.paused = this.#paused;
    screen.film.audioTrack = this.#audioTrack;
    this.#began = null;
    this.#time = 0;
    this.#setVolume();
    document.addEventListener("visibilitychange", () => {
      screen.film.hidden = document.hidden;
      this.#refresh();
    }, { signal });
    const timer = setInterval(() => this.#refresh(), REFRESH);
    signal.addEventListener("abort", () => clearInterval(timer));
    if (this.#chosen) {
      if (navigator.audioSession?.type === "auto") navigator.audioSession.type = "playback"; // or an iPhone's silent switch mutes Web Audio
      seat.run();
      this.#tell("loadstart");
    }
    this.#refresh();
  }

  disconnectedCallback() {
    this.#over.abort();
    this.#seat?.close();
    this.#screen?.close();
    this.#awake.wanted = false;
  }

  /** @param {string} name @param {string | null} before @param {string | null} now */
  attributeChangedCallback(name, before, now) {
    if (!this.#screen || before === now) return;
    if (name === "muted" || name === "volume") {
      this.#setVolume();
      this.#tell("volumechange");
    }
    if (!SOURCE.includes(name)) return this.#refresh();
    if (this.#stale) return;
    this.#stale = true; // frameworks set several, one after the other
    queueMicrotask(() => {
      this.#stale = false;
      if (!this.isConnected) return;
      this.disconnectedCallback();
      this.#tell("emptied");
      if (this.isConnected) this.connectedCallback();
    });
  }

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

  /** Whether the player shows its own controls. @returns {boolean} */
  get controls() { return this.getAttribute("controls") !== "none"; }
  /** @param {boolean | "none"} value */
  set controls(value) { reflect(this, "controls", value === false || value === "none" ? "none" : null); }

  /** A relay's URL for WebSockets, for pages that know more than the attribute websocket can say. */
  get webSocket() { return this.#webSocket; }
  set webSocket(value) { this.#webSocket = value; }

  /** What the player says. Set some or all, to translate them. @returns {import("./player/words.js").Words} */
  get words() { return { ...this.#words }; }
  /** @param {Partial<import("./player/words.js").Words>} value */
  set words(value) {
    this.#words = { ...WORDS, ...value };
    this.#refresh();
  }

  /** Resumes at the live edge. It does not wait for media: the event playing tells of that. */
  async play() {
    this.#setPaused(false);
  }

  /** Stops receiving media. The player keeps its session and its seat. */
  pause() {
    this.#setPaused(true);
  }

  /** Call it in answer to a click. @returns {Promise<PictureInPictureWindow>} */
  async requestPictureInPicture() {
    if (!this.#screen?.floats) throw new DOMException("This broadcast cannot be shown picture in picture here", "NotSupportedError");
    return this.#screen.float();
  }

  /** What the player is doing, or why it does not play. */
  get state() { return this.#state; }
  /** Why it cannot play until something is changed; null = nothing is wrong. */
  get error() { return isError(this.#state) ? { state: this.#state, message: this.#text } : null; }
  get paused() { return this.#paused; }
  get ended() { return this.#state === "ended"; }
  get duration() { return this.#began === null ? NaN : Infinity; }
  /** Seconds since it began to play. There is no seeking. */
  get currentTime() { return this.#time; }
  set currentTime(_) {}
  /** As a media element's: 0 = nothing, 2 = a still picture, 4 = playing. */
  get readyState() { return this.#state === "live" ? 4 : this.#began === null ? 0 : 2; }
  get streamType() { return "live"; }
  get videoWidth() { return this.#screen?.size[0] ?? 0; }
  get videoHeight() { return this.#screen?.size[1] ?? 0; }

  /** The names of the audio tracks to choose from. @returns {string[]} */
  get audioTrackNames() { return this.#screen?.film.audioTracks.list.map((r) => r.name) ?? []; }
  /** The name of the audio track that plays; "" = none. @returns {string} */
  get audioTrack() { return this.audioTrackNames[this.#screen?.film.audioTracks.now ?? -1] ?? ""; }
  set audioTrack(name) {
    this.#audioTrack = name;
    if (this.#screen && !this.#over.signal.aborted) this.#screen.film.audioTrack = name;
  }

  /** The relays to choose from, as the API lists them. */
  get relays() {
    return this.#seat?.relays ?? [];
  }

  /** What an engineer asks about: the latency (null: unknown), how far behind the newest frame it plays, frames shown, relay,
   * transport ("": none), bits a second. */
  get stats() {
    const screen = this.#screen, transport = this.#seat?.session?.transport;
    return {
      latency: screen?.latency ?? null, behind: screen?.behind ?? 0, frames: screen?.frames ?? 0, relay: this.#seat?.relay ?? "",
      transport: !transport ? "" : transport instanceof Connection ? "WebSocket" : "WebTransport", bitrate: screen?.bitrate ?? 0,
      playing: screen?.film.flows ?? false, sound: this.#audible, quality: this.#rendition?.height ?? 0,
    };
  }

  get #chosen() {
    return Boolean(this.src || this.stream);
  }

  get #rendition() {
    return this.#screen?.film.qualities.list[this.#screen.film.qualities.now];
  }

  get #audible() {
    return !this.muted && this.volume > 0 && (this.#screen?.audible ?? false);
  }

  #makeControls() {
    const controls = new Controls(this, {
      togglePlay: () => this.#setPaused(!this.#paused),
      toggleSound: () => (this.#audible ? this.muted = true : this.#hear(this.volume || 1)),
      toggleFullScreen: () => (this.matches(":fullscreen") ? document.exitFullscreen() : this.requestFullscreen?.())?.catch(console.warn),
      toggleFloating: () => (this.shadowRoot.pictureInPictureElement ? document.exitPictureInPicture() : this.requestPictureInPicture()).catch(console.warn),
      setVolume: (volume) => this.#hear(volume),
      chooseQuality: (index) => { this.#screen.film.quality.fixed = index; },
      chooseAudio: (index) => { this.audioTrack = this.audioTrackNames[index]; },
    });
    for (const type of ["play", "pause"]) { // the buttons of the floating window
      controls.video.addEventListener(type, () => { if (this.shadowRoot.pictureInPictureElement) this.#setPaused(controls.video.paused); });
    }
    for (const type of ["enterpictureinpicture", "leavepictureinpicture"]) controls.video.addEventListener(type, () => this.#tell(type));
    return controls;
  }

  /** Unmutes at a volume. @param {number} volume */
  #hear(volume) {
    if (volume !== this.volume) this.volume = Math.round(Math.min(Math.max(volume, 0), 1) * 100) / 100;
    this.muted = false;
    this.#setVolume(); // the browser may have muted it, and the attributes not have changed
  }

  #setVolume() {
    this.#screen.volume = this.muted ? 0 : this.volume;
  }

  /** @param {boolean} paused */
  #setPaused(paused) {
    if (paused === this.#paused) return;
    this.#paused = paused;
    if (this.#screen && !this.#over.signal.aborted) this.#screen.film.paused = paused;
    this.#tell(paused ? "pause" : "play");
    this.#refresh();
  }

  /** @param {...string} types */
  #tell(...types) {
    for (const type of types) this.dispatchEvent(new Event(type));
  }

  /** Brings the state, the controls and the page's listeners up to date. */
  #refresh() {
    const screen = this.#screen, seat = this.#seat, now = performance.now();
    if (!screen || this.#over.signal.aborted) return;
    const { film } = screen, { audio, video } = screen.failures, hasVideo = film.qualities.list.length > 0;
    if (film.flows) seat.denial = seat.obstacle = null;
    const before = this.#state, state = this.#state = stateOf(now, {
      chosen: this.#chosen, paused: this.#paused, unsupported: video !== "", flows: film.flows, played: this.#began !== null, ended: film.ended,
      tracks: hasVideo || film.audioTracks.list.length > 0, linked: seat.session?.since ?? null, announced: film.announced,
      obstacle: seat.obstacle, denial: seat.denial,
    });
    const first = state === "live" && this.#began === null, size = String(screen.size), resized = size !== this.#size;
    if (first) this.#began = now;
    if (state === "live") this.#time = (now - this.#began) / 1000;
    if (state === "offline" && before !== state) seat.explain(); // a relay announces nothing that the token may not read
    this.#size = size;
    this.#text = fill(this.#words[state], { name: seat.name, position: seat.position, reason: state === "unsupported" ? video : seat.reason });
    this.#awake.wanted = state === "live" && hasVideo && !document.hidden;
    this.#controls.show({
      state, text: this.#text, words: this.#words, controls: this.controls, poster: screen.frames === 0 || film.ended ? this.poster : "",
      audible: this.#audible, blocked: !this.muted && this.volume > 0 && !screen.audible && film.audioTracks.now >= 0 && !audio, silent: audio,
      volume: this.volume, qualities: film.qualities.list.map((r) => r.label || `${r.height}p`), quality: film.quality.fixed,
      audioTracks: film.audioTracks.list.map((r) => r.label || r.name), audioTrack: film.audioTracks.now,
      floats: screen.floats, fullScreen: document.fullscreenEnabled && this.matches(":fullscreen"), facts: factsOf(this.stats, this.#rendition),
    });

    if (first) this.#tell("durationchange", "loadedmetadata", "loadeddata", "canplay");
    if (resized) this.#tell("resize");
    if (state !== before) this.#entered(state, before);
    if (state === "live") this.#tell("timeupdate");
  }

  /** @param {import("./player/state.js").State} state @param {import("./player/state.js").State} before */
  #entered(state, before) {
    this.dispatchEvent(new CustomEvent("state", { detail: { state, message: this.#text } }));
    if (state === "live") this.#tell("playing");
    else if (state === "ended") this.#tell("ended");
    else if (isError(state)) this.#tell("error");
    else if (before === "live" && state !== "paused") this.#tell("stalled");
  }
}

define("moq-player", MoqPlayer);

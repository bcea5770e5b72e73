// <moq-player src="https://relay.example/cam.hang"></moq-player> plays a broadcast. With api and stream instead of src it
// asks the control API for a seat, and moves to another relay when the nearest fails. A private stream takes api and token.
//
//   <script type="module" src="https://relay.example/play/bundle/moq-player.js"></script>
//   <moq-player src="https://relay.example/cam.hang"></moq-player>
//
// It behaves like a media element, and can seek where an archive records the broadcast. docs/reference/embedding.md lists its attributes, properties and events.

import { Captions } from "./captions/captions.js";
import { clock } from "./chooser/clock.js";
import { adoptProperties, BaseElement, define, reflect } from "./element.js";
import { audioLabels } from "./media/metadata.js";
import { Awake } from "./player/awake.js";
import { Controls } from "./player/controls.js";
import { factsOf } from "./player/facts.js";
import { NativeHLS, needsHLS, playsHLS } from "./player/hls.js";
import { Pass } from "./player/pass.js";
import { decodes, Screen } from "./player/screen.js";
import { Seat } from "./player/seat.js";
import { videoLabels } from "./player/settings.js";
import { isError, isPlaying, stateOf } from "./player/state.js";
import { Timed } from "./player/timed.js";
import { fill, WORDS } from "./player/words.js";
import { Connection } from "./qmux/connection.js";

/** Milliseconds between two looks at the state. */
const REFRESH = 250;

/** Attributes that say what to play: a change starts anew. */
const SOURCE = ["src", "also", "api", "stream", "certificate", "websocket", "run", "hls"];

/** Milliseconds until everything is tried again when HLS has failed, too. */
const AGAIN = 5000;

/** The most that the attribute buffer can ask for, in seconds. */
const MAX_BUFFER = 5;

export class MoqPlayer extends BaseElement {
  static observedAttributes = ["muted", "volume", "poster", "controls", "buffer", "token", ...SOURCE];
  #controls = /** @type {Controls | null} */ (null);
  #screen = /** @type {Screen | null} */ (null);
  #seat = /** @type {Seat | null} */ (null);
  #previous = /** @type {Seat | null} */ (null); // plays on until the seat of a new token does
  #name = ""; // of what the screen plays
  #pass = new Pass("");
  #descriptor = /** @type {import("./player/pass.js").Descriptor | null} */ (null);
  #hls = /** @type {NativeHLS | null} */ (null); // plays in place of the screen, which is closed then
  #failing = /** @type {number | null} */ (null); // since when nothing answers
  #captions = new Captions();
  #timed = new Timed(clock);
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
  #box = [0, 0]; // of the element, in CSS pixels
  #began = /** @type {number | null} */ (null); // when media first came
  #time = 0;
  #duration = NaN;
  #seeking = false;
  #start = 0; // a time that was set before there was anything to seek in

  constructor() {
    super();
    adoptProperties(this);
    if (!this.#pass.token) this.#pass = new Pass(this.token); // attributes that are set during an upgrade cause no callback
  }

  connectedCallback() {
    const controls = this.#controls ??= this.#makeControls();
    const { signal } = this.#over = new AbortController();
    const screen = this.#screen = new Screen(controls, () => queueMicrotask(() => this.#refresh()), this.run);
    const seat = this.#seat = this.#makeSeat();
    this.#name = "";
    screen.captioned = () => this.#showCaptions();
    screen.presented = (pts) => {
      this.#tell("frame");
      if (screen === this.#screen) this.#timed.shown(pts);
    };
    screen.rewind.moved = (played) => this.#timed.moved(played);
    this.#timed.stage = screen;
    screen.rewind.paused = this.#paused;
    screen.rewind.seek(this.#start);
    screen.film.audioTrack = this.#audioTrack;
    screen.film.viewer = () => ({ size: this.#pixels, audible: this.#audible && !screen.failures.audio });
    this.#began = this.#failing = null;
    this.#time = this.#start = 0;
    this.#duration = NaN;
    this.#seeking = false;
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
    this.#closePrevious();
    if (this.#hls) this.#hls.close();
    else this.#screen?.close();
    this.#hls = this.#timed.stage = null;
    this.#awake.wanted = false;
  }

  /** @param {string} name @param {string | null} before @param {string | null} now */
  attributeChangedCallback(name, before, now) {
    if (name === "token" && before !== now) return this.#setPass(new Pass(this.token || (this.#descriptor?.token ?? "")));
    if (!this.#screen || before === now) return;
    if (name === "muted" || name === "volume") {
      this.#setVolume();
      this.#tell("volumechange");
    }
    if (SOURCE.includes(name)) this.#restart();
    else this.#refresh();
  }

  #makeSeat() {
    const seat = new Seat({
      attribute: (name) => this.getAttribute(name), webSocket: () => this.#webSocket, pass: this.#pass,
      play: async (link, name) => {
        if (seat !== this.#seat) return seat.close();
        this.#name ||= seat.name;
        return this.#name === seat.name ? this.#screen.film.play(link, name) : this.#restart(); // a token for another stream
      },
      tell: (type, detail) => {
        if (seat !== this.#seat) return;
        if (type !== "token") this.#closePrevious();
        this.#refresh();
        this.dispatchEvent(new CustomEvent(type, { detail }));
      },
    });
    return seat;
  }

  /** Goes on with another credential. The screen stays, and with it the position. @param {Pass} pass */
  #setPass(pass) {
    if (pass.token === this.#pass.token) return; // the page may pass a renewal back
    this.#pass = pass;
    if (!this.#screen || this.#over.signal.aborted || this.#hls) return;
    if (!pass.token || !this.#name) return this.#restart();
    const seat = this.#seat;
    queueMicrotask(() => { // the source may be about to change, too
      if (this.#stale || seat !== this.#seat || this.#over.signal.aborted) return;
      if (!this.#previous && seat.adopt(this.#pass)) return;
      if (this.#previous) seat.close();
      this.#previous ??= seat;
      (this.#seat = this.#makeSeat()).run();
    });
  }

  #closePrevious() {
    this.#previous?.close();
    this.#previous = null;
  }

  #restart() {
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
  get run() { return this.getAttribute("run") ?? ""; }
  set run(value) { reflect(this, "run", value); }
  get hls() { return this.getAttribute("hls") ?? ""; }
  set hls(value) { reflect(this, "hls", value); }
  get poster() { return this.getAttribute("poster") ?? ""; }
  set poster(value) { reflect(this, "poster", value); }
  get muted() { return this.hasAttribute("muted"); }
  set muted(value) { this.toggleAttribute("muted", Boolean(value) || String(value) === ""); } // "" is how templates say yes

  /** The answer of POST /v1/tokens/viewer, in place of stream and token. */
  get descriptor() { return this.#descriptor; }
  set descriptor(value) {
    const before = this.#descriptor;
    this.#descriptor = value ?? null;
    if (value?.token !== before?.token) this.#setPass(value?.token ? new Pass(value.token, value) : new Pass(this.token));
  }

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

  /** Resumes where it was paused or, without a recording, at the live edge. After the end it plays the recording from its start.
   * It does not wait for media: the event playing tells of that. */
  async play() {
    if (this.ended && this.seekable.length > 0) this.currentTime = this.seekable.start(0);
    this.#setPaused(false);
  }

  /** Leaves the recording, and plays the live broadcast. */
  seekToLive() {
    this.#sought(this.#deck?.seekToLive());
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
  /** Infinity, unless it plays a recording that has ended. */
  get duration() { return this.#duration; }
  /** Seconds from the start of the recording. Without one it counts from when the player began, and cannot be set. */
  get currentTime() { return this.#deck?.currentTime ?? this.#time; }
  set currentTime(seconds) {
    if (!Number.isFinite(Number(seconds))) return;
    if (!this.#deck || this.#stale) this.#start = Number(seconds);
    else this.#sought(this.#deck.seek(Number(seconds)));
  }
  /** What is recorded: one range, or none. @returns {TimeRanges} */
  get seekable() {
    const range = this.#deck?.seekable, at = (/** @type {number} */ side) => (/** @type {number} */ index) => {
      if (!range || index !== 0) throw new DOMException(`There is no range ${index}`, "IndexSizeError");
      return range[side];
    };
    return { length: range ? 1 : 0, start: at(0), end: at(1) };
  }
  get seeking() { return this.#seeking; }
  /** The ids of the recordings that the relay announces, the oldest first. @returns {string[]} */
  get runs() { return this.#screen?.rewind.runs ?? []; }
  /** As a media element's: 0 = nothing, 2 = a still picture, 4 = playing. */
  get readyState() { return isPlaying(this.#state) ? 4 : this.#began === null ? 0 : 2; }
  get streamType() { return Number.isFinite(this.#duration) ? "on-demand" : "live"; }
  get videoWidth() { return this.#output?.size[0] ?? 0; }
  get videoHeight() { return this.#output?.size[1] ?? 0; }

  /** The names of the audio tracks to choose from. @returns {string[]} */
  get audioTrackNames() { return this.#screen?.audioTracks.list.map((r) => r.name) ?? []; }
  /** The name of the audio track that plays; "" = none. @returns {string} */
  get audioTrack() { return this.audioTrackNames[this.#screen?.audioTracks.now ?? -1] ?? ""; }
  set audioTrack(name) {
    this.#audioTrack = name;
    if (this.#screen && !this.#over.signal.aborted) this.#screen.film.audioTrack = name;
  }

  /** The captions, as a media element lists them. Set a track's mode to "showing" to switch it on. @returns {TextTrackList} */
  get textTracks() { return this.#captions.textTracks; }

  /** The timestamp of the frame on screen, in seconds on the publisher's clock; without video, that of the audio.
   * null = there is none, or HLS plays. The event frame tells of each frame. @returns {number | null} */
  get mediaTime() {
    const time = this.#hls || this.#over.signal.aborted ? null : this.#screen?.mediaTime ?? null;
    return time === null ? null : time / 1000;
  }

  /** The timed events of the broadcast. The result sends "event" for each when its frame is shown, and "gap" where some
   * may be missing. @returns {import("./player/timed.js").TimedTrack} */
  timedEvents() {
    return this.#timed.subscribe(null);
  }

  /** A track of messages. The result sends "message" for each when its frame is shown, and "gap" where some may be missing.
   * @param {string} name @returns {import("./player/timed.js").TimedTrack} */
  dataTrack(name) {
    return this.#timed.subscribe(String(name));
  }

  /** The relays to choose from, as the API lists them. */
  get relays() {
    return this.#seat?.relays ?? [];
  }

  /** What an engineer asks about: the latency (null: unknown), how far behind the newest frame it plays, frames shown, relay,
   * transport ("": none), bits a second. */
  get stats() {
    const screen = this.#screen, transport = this.#seat?.session?.transport;
    if (this.#hls) {
      const { frames, size: [, quality] } = this.#hls;
      return { latency: null, behind: 0, frames, relay: "", transport: "HLS", bitrate: 0, playing: isPlaying(this.#state), sound: this.#audible, quality };
    }
    return {
      latency: screen?.latency ?? null, behind: screen?.behind ?? 0, frames: screen?.frames ?? 0, relay: this.#seat?.relay ?? "",
      transport: !transport ? "" : transport instanceof Connection ? "WebSocket" : "WebTransport", bitrate: screen?.bitrate ?? 0,
      playing: screen?.flows ?? false, sound: this.#audible, quality: this.#rendition?.height ?? 0,
    };
  }

  get #chosen() {
    return Boolean(this.src || this.stream || this.#descriptor?.token || this.api && this.token);
  }

  get #rendition() {
    return this.#hls ? undefined : this.#screen?.qualities.list[this.#screen.qualities.now];
  }

  /** What shows pictures and plays sound. */
  get #output() {
    return this.#hls ?? this.#screen;
  }

  /** What pauses and seeks; nothing while the element is not connected. */
  get #deck() {
    return this.#over.signal.aborted ? undefined : this.#hls ?? this.#screen?.rewind;
  }

  /** The size of the player in device pixels; zeros if the video is shown elsewhere. */
  get #pixels() {
    return this.shadowRoot.pictureInPictureElement ? [0, 0] : this.#box.map((length) => length * devicePixelRatio);
  }

  get #audible() {
    return !this.muted && this.volume > 0 && (this.#output?.audible ?? false);
  }

  #makeControls() {
    const controls = new Controls(this, {
      togglePlay: () => (this.#state === "paused" || this.ended && this.seekable.length > 0 ? this.play() : this.pause()),
      seek: (seconds) => { this.currentTime = seconds; },
      prepareSeek: () => this.#deck?.prepare(),
      seekToLive: () => this.seekToLive(),
      toggleSound: () => (this.#audible ? this.muted = true : this.#hear(this.volume || 1)),
      toggleFullScreen: () => (this.matches(":fullscreen") ? document.exitFullscreen() : this.requestFullscreen?.())?.catch(console.warn),
      toggleFloating: () => (this.shadowRoot.pictureInPictureElement ? document.exitPictureInPicture() : this.requestPictureInPicture()).catch(console.warn),
      setVolume: (volume) => this.#hear(volume),
      chooseQuality: (index) => {
        const { film, qualities } = this.#screen;
        film.audioOnly = index === qualities.list.length;
        film.quality.fixed = film.audioOnly ? -1 : index;
      },
      chooseCaptions: (index) => { this.#captions.showing = index; },
      chooseAudio: (index) => { this.audioTrack = this.audioTrackNames[index]; },
    });
    for (const type of ["play", "pause"]) { // the buttons of the floating window
      controls.video.addEventListener(type, () => { if (this.shadowRoot.pictureInPictureElement) this.#setPaused(controls.video.paused); });
    }
    for (const type of ["enterpictureinpicture", "leavepictureinpicture"]) controls.video.addEventListener(type, () => this.#tell(type));
    new ResizeObserver(([{ contentRect }]) => { this.#box = [contentRect.width, contentRect.height]; }).observe(this);
    this.#captions.mount(controls.video);
    this.textTracks.addEventListener("change", () => this.#refresh());
    return controls;
  }

  #showCaptions() {
    if (this.#hls) this.#captions.showNative(this.#controls.video);
    else this.#captions.showEmbedded(this.#screen.captions, this.currentTime, !this.ended && (this.#paused || this.#rendition !== undefined), this.#screen.size);
  }

  /** Unmutes at a volume. @param {number} volume */
  #hear(volume) {
    if (volume !== this.volume) this.volume = Math.round(Math.min(Math.max(volume, 0), 1) * 100) / 100;
    this.muted = false;
    this.#setVolume(); // the browser may have muted it, and the attributes not have changed
  }

  #setVolume() {
    this.#output.volume = this.muted ? 0 : this.volume;
  }

  /** @param {boolean} paused */
  #setPaused(paused) {
    if (this.#hls) this.#hls.paused = paused; // the browser may have paused it by itself
    if (paused === this.#paused) return;
    this.#paused = paused;
    if (this.#deck) this.#deck.paused = paused;
    this.#tell(paused ? "pause" : "play");
    this.#refresh();
  }

  /** @param {boolean | undefined} begun whether a seek has begun */
  #sought(begun) {
    if (!begun) return;
    this.#seeking = true;
    this.#tell("seeking");
    this.#refresh();
  }

  /** @param {...string} types */
  #tell(...types) {
    for (const type of types) this.dispatchEvent(new Event(type));
  }

  /** The state of Media over QUIC. @param {number} now */
  #stateOf(now) {
    const screen = this.#screen, seat = this.#seat, { film } = screen;
    if (screen.flows) seat.denial = seat.obstacle = null;
    return stateOf(now, {
      chosen: this.#chosen, paused: this.#paused, unsupported: screen.failures.video !== "", flows: screen.flows, played: this.#began !== null,
      ended: film.ended, tracks: film.qualities.list.length + film.audioTracks.list.length > 0, linked: seat.session?.since ?? null,
      announced: film.announced, recording: screen.rewind.state, obstacle: seat.obstacle, denial: seat.denial,
    });
  }

  /** Returns the state, after it has changed to HLS or back if that is due. @param {number} now */
  #chooseWay(now) {
    const state = this.#hls?.state ?? this.#stateOf(now);
    this.#failing = state === "unreachable" ? this.#failing ?? now : null;
    const unreachable = now - (this.#failing ?? now);
    if (this.#hls && unreachable > AGAIN) this.#restart();
    const rewound = this.#screen.rewind.playback !== null;
    if (this.#hls || !this.hls || !this.#chosen || !needsHLS({ decodes, state, unreachable, rewound }) || !playsHLS(this.#controls.video)) return state;
    this.#seat.close();
    this.#closePrevious();
    this.#screen.close();
    this.#timed.fallBack();
    this.#hls = new NativeHLS(this.#controls, this.hls, () => this.#refresh());
    this.#failing = null;
    this.#setVolume();
    this.#hls.paused = this.#paused;
    return this.#hls.state;
  }

  /** What the controls show of tracks and their faults. A browser that plays HLS chooses by itself. */
  get #tracks() {
    const screen = this.#screen, mayHear = !this.muted && this.volume > 0;
    if (this.#hls) return { blocked: mayHear && !this.#hls.audible, silent: "", qualities: [], quality: -1, audioTracks: [], audioTrack: -1, floats: false, slow: false, audioOnly: false };
    const { film, qualities, audioTracks, failures: { audio } } = screen, steps = qualities.list.length, live = this.#state === "live";
    const optional = steps > 0 && audioTracks.now >= 0 && !screen.rewind.playback; // the video is
    return {
      blocked: mayHear && !screen.audible && audioTracks.now >= 0 && !audio, silent: audio, floats: screen.floats,
      qualities: videoLabels(qualities.list).concat(optional ? this.#words.audioOnly : []),
      quality: optional && film.audioOnly ? steps : Math.min(film.quality.fixed, steps - 1),
      slow: live && film.slow, audioOnly: live && optional && qualities.now < 0 && (film.slow || film.audioOnly),
      audioTracks: audioLabels(audioTracks.list), audioTrack: audioTracks.now,
    };
  }

  /** Brings the state, the controls and the page's listeners up to date. */
  #refresh() {
    const screen = this.#screen, seat = this.#seat, now = performance.now();
    if (!screen || this.#over.signal.aborted) return;
    screen.film.buffer = this.buffer * 1000;
    const before = this.#state, state = this.#state = this.#chooseWay(now), playing = isPlaying(state);
    const output = this.#output, { seekable, complete, behindLive, seeking } = this.#deck, tracks = this.#tracks;
    const first = playing && this.#began === null, size = String(output.size), resized = size !== this.#size;
    if (first) this.#began = now;
    if (playing) this.#time = (now - this.#began) / 1000;
    const duration = complete && seekable ? seekable[1] : this.#began === null ? NaN : Infinity, lengthened = !Object.is(duration, this.#duration);
    const sought = this.#seeking && !seeking;
    [this.#size, this.#duration, this.#seeking] = [size, duration, this.#seeking && seeking];
    if (state === "offline" && before !== state) seat.explain(); // a relay announces nothing that the token may not read
    this.#text = fill(this.#words[state === "expired" && seat.accessEnded ? "accessEnded" : state], { name: seat.name, position: seat.position, reason: state === "unsupported" ? screen.failures.video : seat.reason });
    this.#awake.wanted = playing && (this.#hls ? output.size[0] > 0 : tracks.qualities.length > 0) && !document.hidden;
    const over = state === "ended" || !this.#hls && screen.film.ended && !screen.rewind.playback;
    this.#showCaptions();
    this.#controls.show({
      ...tracks, state, text: this.#text, words: this.#words, controls: this.controls, poster: over || output.frames === 0 && !this.#hls?.size[0] ? this.poster : "",
      position: seekable && { start: seekable[0], end: seekable[1], time: this.currentTime, complete, rewound: complete || behindLive || state !== "live" },
      behindLive, audible: this.#audible, volume: this.volume, captions: this.#captions.labels, caption: this.#captions.showing,
      fullScreen: document.fullscreenEnabled && this.matches(":fullscreen"), facts: factsOf(this.stats, this.#rendition),
    });

    if (lengthened) this.#tell("durationchange");
    if (first) this.#tell("loadedmetadata", "loadeddata", "canplay");
    if (resized) this.#tell("resize");
    if (sought) this.#tell("timeupdate", "seeked");
    if (state !== before) this.#entered(state, before);
    if (playing) this.#tell("timeupdate");
  }

  /** @param {import("./player/state.js").State} state @param {import("./player/state.js").State} before */
  #entered(state, before) {
    this.dispatchEvent(new CustomEvent("state", { detail: { state, message: this.#text } }));
    if (isPlaying(state)) this.#tell("playing");
    else if (state === "ended") this.#tell("ended");
    else if (isError(state)) this.#tell("error");
    else if (isPlaying(before) && state !== "paused" && !this.#seeking) this.#tell("stalled");
  }
}

define("moq-player", MoqPlayer);

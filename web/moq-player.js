// <moq-player src="https://relay.example/cam.hang"></moq-player> plays a broadcast. With api and stream instead of src it
// asks the control API for a seat, and moves to another relay when the nearest fails. A private stream takes api and token.
//
//   <script type="module" src="https://relay.example/play/bundle/moq-player.js"></script>
//   <moq-player src="https://relay.example/cam.hang"></moq-player>
//
// It behaves like a media element, and can seek where an archive records the broadcast. docs/reference/embedding.md lists its attributes, properties and events.

import { Captions } from "./captions/captions.js";
import { clock } from "./chooser/clock.js";
import { adoptProperties, define } from "./element.js";
import { PlayerAttributes } from "./player/attributes.js";
import { Awake } from "./player/awake.js";
import { Controls } from "./player/controls.js";
import { factsOf } from "./player/facts.js";
import { MediaState } from "./player/mediastate.js";
import { Pass } from "./player/pass.js";
import { NO_STATS, Pipeline } from "./player/pipeline.js";
import { Presentation } from "./player/presentation.js";
import { isError, isPlaying } from "./player/state.js";
import { mediaSession, requestPlaybackAudio } from "./player/system.js";
import { Thumbnail } from "./player/thumbnail.js";
import { Timed } from "./player/timed.js";
import { timeRanges } from "./player/timeranges.js";
import { TrackLists } from "./player/tracklists.js";
import { Viewport } from "./player/viewport.js";
import { WORDS } from "./player/words.js";

/** Milliseconds between two looks at the state. */
const REFRESH = 250;

/** Attributes that say what to play: a change starts anew. */
const SOURCE = ["src", "also", "api", "stream", "certificate", "websocket", "run", "hls"];

/** Seconds from the end of a live recording within which a seek asks for the live broadcast. */
const LIVE_EDGE = 0.5;

export class MoqPlayer extends PlayerAttributes {
  static observedAttributes = ["muted", "volume", "poster", "controls", "autoplay", "mediasession", "buffer", "token", ...SOURCE];
  #controls = /** @type {Controls | null} */ (null);
  #pipeline = /** @type {Pipeline | null} */ (null); // the newest; closed while the element is not connected
  #presentation = /** @type {Presentation | null} */ (null);
  #viewport = /** @type {Viewport | null} */ (null);
  #lists = new TrackLists({ selectRendition: (index) => this.#selectQuality(index), selectAudio: (name) => { this.audioTrack = name; } });
  #media = new MediaState();
  #pass = new Pass("");
  #descriptor = /** @type {import("./player/pass.js").Descriptor | null} */ (null);
  #captions = new Captions();
  #timed = new Timed(clock);
  #thumbnail = new Thumbnail(() => this.#refresh());
  #awake = new Awake();
  #over = new AbortController();
  #stale = false; // a restart is due
  #paused = /** @type {boolean | null} */ (null); // null: autoplay decides
  #resumeLive = false; // the viewer has sought the live edge during a pause
  #audioTrack = "";
  #words = WORDS;
  #webSocket = /** @type {((url: string) => string) | undefined} */ (undefined);
  #text = "";
  #start = 0; // a time that was set before there was anything to seek in

  constructor() {
    super();
    adoptProperties(this);
    if (!this.#pass.token) this.#pass = new Pass(this.token); // attributes that are set during an upgrade cause no callback
  }

  connectedCallback() {
    if (!this.#open) this.#load();
  }

  /** Like a video element, the player plays on if it is back in a document by the end of the script that has removed it. */
  disconnectedCallback() {
    queueMicrotask(() => {
      if (this.isConnected) return;
      this.#presentation?.exitNative();
      this.#unload();
    });
  }

  #load() {
    const controls = this.#controls ??= this.#makeControls();
    const { signal } = this.#over = new AbortController();
    const pipeline = this.#pipeline = new Pipeline(controls, {
      attribute: (name) => this.getAttribute(name), webSocket: () => this.#webSocket, pass: this.#pass, timed: this.#timed,
      changed: () => this.#refresh(), restart: () => this.#restart(), tell: (type, detail) => this.dispatchEvent(new CustomEvent(type, { detail })),
    });
    const { screen } = pipeline;
    screen.captioned = () => this.#showCaptions();
    screen.presented = (pts) => {
      pipeline.reporter.update();
      this.#tell("frame");
      if (pipeline === this.#pipeline) this.#timed.shown(pts);
    };
    if (this.#presentation.native) screen.useVideoElement();
    pipeline.paused = this.paused;
    screen.rewind.seek(this.#start);
    screen.film.audioTrack = this.#audioTrack;
    screen.film.viewer = () => ({ size: this.#pixels, audible: pipeline.audible && !screen.failures.audio });
    this.#start = 0;
    this.#resumeLive = false;
    this.#media.reset();
    this.#setVolume();
    this.#viewport = new Viewport(this, () => this.#refresh(), signal);
    const timer = setInterval(() => this.#refresh(), REFRESH);
    signal.addEventListener("abort", () => clearInterval(timer));
    if (this.#chosen) {
      requestPlaybackAudio();
      pipeline.start();
      this.#tell("loadstart");
    }
    this.#refresh();
  }

  #unload() {
    if (!this.#open) return;
    this.#over.abort();
    this.#pipeline.close();
    this.#lists.update(this.#pipeline.offer);
    this.#thumbnail.show("");
    mediaSession()?.release(this);
    this.#awake.wanted = false;
  }

  /** @param {string} name @param {string | null} before @param {string | null} now */
  attributeChangedCallback(name, before, now) {
    if (name === "token" && before !== now) return this.#setPass(new Pass(this.token || (this.#descriptor?.token ?? "")));
    if (!this.#pipeline || before === now) return;
    if (name === "muted" || name === "volume") {
      this.#setVolume();
      this.#tell("volumechange");
    }
    if (name === "autoplay" && this.#open) this.#open.paused = this.paused;
    if (!SOURCE.includes(name)) return this.#refresh();
    if (!this.autoplay) this.#paused = null;
    this.#restart();
  }

  /** Goes on with another credential. The screen stays, and with it the position. @param {Pass} pass */
  #setPass(pass) {
    if (pass.token === this.#pass.token) return; // the page may pass a renewal back
    this.#pass = pass;
    const pipeline = this.#open;
    if (!pipeline || pipeline.hls) return;
    if (!pass.token || !pipeline.name) return this.#restart();
    queueMicrotask(() => { // the source may be about to change, too
      if (!this.#stale && pipeline === this.#open && pass === this.#pass) pipeline.renew(pass);
    });
  }

  #restart() {
    if (this.#stale) return;
    this.#stale = true; // frameworks set several, one after the other
    queueMicrotask(() => {
      this.#stale = false;
      if (!this.isConnected) return;
      this.#unload();
      this.#tell("emptied");
      if (this.isConnected && !this.#open) this.#load();
    });
  }

  /** The answer of POST /v1/tokens/viewer, in place of stream and token. */
  get descriptor() { return this.#descriptor; }
  set descriptor(value) {
    const before = this.#descriptor;
    this.#descriptor = value ?? null;
    if (value?.token !== before?.token) this.#setPass(value?.token ? new Pass(value.token, value) : new Pass(this.token));
  }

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
    const atEnd = this.ended || this.currentTime >= this.duration; // a pause hides the state "ended"
    if (atEnd && this.seekable.length > 0) this.currentTime = this.seekable.start(0);
    if (this.#resumeLive && this.#deck?.behindLive) this.seekToLive();
    else this.#setPaused(false);
  }

  /** Leaves the recording, and plays the live broadcast. */
  seekToLive() {
    this.#resumeLive = false;
    this.#sought(this.#deck?.seekToLive());
    this.#setPaused(false);
  }

  /** Stops receiving media. The player keeps its session and its seat. */
  pause() {
    this.#setPaused(true);
  }

  /** Call it in answer to a click. @returns {Promise<PictureInPictureWindow>} */
  async requestPictureInPicture() {
    if (!this.#presentation) throw new DOMException("The player is not in a document", "NotSupportedError");
    return this.#presentation.float();
  }

  /** Full screen on an iPhone, under the names that Safari's video element has. Elsewhere call requestFullscreen. */
  webkitEnterFullscreen() { this.#presentation?.enterVideoFullScreen().catch(console.warn); }
  webkitExitFullscreen() { this.#presentation?.exitVideoFullScreen(); }
  get webkitSupportsFullscreen() { return this.#presentation?.canVideoFullScreen ?? false; }
  get webkitDisplayingFullscreen() { return this.#presentation?.videoFullScreen ?? false; }
  get webkitPresentationMode() { return this.#presentation?.floating ? "picture-in-picture" : this.webkitDisplayingFullscreen ? "fullscreen" : "inline"; }

  /** What the player is doing, or why it does not play. */
  get state() { return this.#media.state; }
  /** Why it cannot play until something is changed; null = nothing is wrong. */
  get error() { return isError(this.#media.state) ? { state: this.#media.state, message: this.#text, code: this.#media.errorCode } : null; }
  get paused() { return this.#paused ?? !this.autoplay; }
  get ended() { return this.#media.state === "ended"; }
  /** Infinity, unless it plays a recording that has ended. */
  get duration() { return this.#media.duration; }
  /** Seconds from the start of the recording. Without one it counts from when the player began, and cannot be set. */
  get currentTime() { return this.#deck?.currentTime ?? this.#media.time; }
  set currentTime(seconds) {
    if (!Number.isFinite(Number(seconds))) return;
    if (!this.#deck || this.#stale) this.#start = Number(seconds);
    else this.#seek(Number(seconds));
  }
  /** What is recorded: one range, or none. @returns {TimeRanges} */
  get seekable() { return timeRanges(this.#deck?.seekable); }
  /** What has arrived and is still to be played: one range, or none. @returns {TimeRanges} */
  get buffered() { return timeRanges(this.#open && this.#media.buffered); }
  get seeking() { return this.#media.seeking; }
  /** The ids of the recordings that the relay announces, the oldest first. @returns {string[]} */
  get runs() { return this.#pipeline?.screen.rewind.runs ?? []; }
  /** As a media element's: 0 = nothing, 2 = a still picture, 4 = playing. */
  get readyState() { return this.#media.readyState; }
  get streamType() { return this.#media.streamType; }
  /** While it is live: Infinity if it can be rewound, else 0. Otherwise NaN. */
  get targetLiveWindow() { return this.#media.targetLiveWindow; }
  /** While it is live: the currentTime from which playback counts as live. Otherwise NaN. */
  get liveEdgeStart() { return this.#media.liveEdgeStart; }
  get videoWidth() { return this.#pipeline?.output.size[0] ?? 0; }
  get videoHeight() { return this.#pipeline?.output.size[1] ?? 0; }

  /** The renditions of the video, the best first. Set selectedIndex to choose one, or to -1 for adaptive bitrate. */
  get videoRenditions() { return this.#lists.videoRenditions; }
  /** The audio tracks. Set one's enabled to choose it. */
  get audioTracks() { return this.#lists.audioTracks; }

  /** The names of the audio tracks to choose from. @returns {string[]} */
  get audioTrackNames() { return this.#pipeline?.screen.audioTracks.list.map((r) => r.name) ?? []; }
  /** The name of the audio track that plays; "" = none. @returns {string} */
  get audioTrack() { return this.audioTrackNames[this.#pipeline?.screen.audioTracks.now ?? -1] ?? ""; }
  set audioTrack(name) {
    this.#audioTrack = name;
    if (this.#open) this.#open.screen.film.audioTrack = name;
    this.#refresh();
  }

  /** The captions, as a media element lists them. Set a track's mode to "showing" to switch it on. @returns {TextTrackList} */
  get textTracks() { return this.#captions.textTracks; }

  /** The timestamp of the frame on screen, in seconds on the publisher's clock; without video, that of the audio.
   * null = there is none, or HLS plays. The event frame tells of each frame. @returns {number | null} */
  get mediaTime() {
    const time = this.#open?.hls ? null : this.#open?.screen.mediaTime ?? null;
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
    return this.#pipeline?.seat.relays ?? [];
  }

  /** What an engineer asks about: the latency (null: unknown), how far behind the newest frame it plays, frames shown, relay,
   * transport ("": none), bits a second. */
  get stats() {
    return this.#pipeline?.stats ?? { ...NO_STATS };
  }

  get #chosen() {
    return Boolean(this.src || this.stream || this.#descriptor?.token || this.api && this.token);
  }

  /** The pipeline, while the element is connected. */
  get #open() {
    return this.#pipeline?.closed ? null : this.#pipeline;
  }

  /** What pauses and seeks; nothing while the element is not connected. */
  get #deck() {
    return this.#open?.deck;
  }

  /** The size that the video has to fill, in device pixels; zeros = any. An engine that cannot stop hidden video gets the smallest. */
  get #pixels() {
    if (this.#presentation.native) return [0, 0];
    return this.#pipeline.hidden ? [1, 1] : this.#viewport.pixels;
  }

  /** Whether anybody can see the video. A player that is off screen still loads a frame, if it can be drawn: pages wait for one
   * before they show the player. */
  get #visible() {
    if (this.#presentation.native) return true;
    return !document.hidden && (this.#viewport.onScreen || this.#pipeline.screen.frames === 0 && this.#viewport.drawn);
  }

  #makeControls() {
    const controls = new Controls(this, {
      togglePlay: () => (this.#media.state === "paused" || this.ended && this.seekable.length > 0 ? this.play() : this.pause()),
      seek: (seconds) => { this.currentTime = seconds; },
      prepareSeek: () => this.#deck?.prepare(),
      seekToLive: () => this.seekToLive(),
      toggleSound: () => (this.#pipeline.audible ? this.muted = true : this.#hear(this.volume || 1)),
      toggleFullScreen: () => this.#presentation.toggleFullScreen().catch(console.warn),
      toggleFloating: () => this.#presentation.toggleFloating().catch(console.warn),
      setVolume: (volume) => this.#hear(volume),
      chooseQuality: (index) => this.#selectQuality(index),
      chooseCaptions: (index) => { this.#captions.showing = index; },
      chooseAudio: (index) => { this.audioTrack = this.audioTrackNames[index]; },
    });
    this.#presentation = new Presentation(this, controls.video, { pipeline: () => this.#open, setPaused: (paused) => this.#setPaused(paused) });
    this.#captions.mount(controls.video);
    this.textTracks.addEventListener("change", () => this.#refresh());
    return controls;
  }

  #showCaptions() {
    const { hls, screen, rendition } = this.#pipeline;
    if (hls) this.#captions.showNative(this.#controls.video);
    else this.#captions.showEmbedded(screen.captions, this.currentTime, !this.ended && (this.paused || rendition !== undefined), screen.size);
  }

  /** Unmutes at a volume. @param {number} volume */
  #hear(volume) {
    if (volume !== this.volume) this.volume = Math.round(Math.min(Math.max(volume, 0), 1) * 100) / 100;
    this.muted = false;
    this.#setVolume(); // the browser may have muted it, and the attributes not have changed
  }

  #setVolume() {
    this.#pipeline.volume = this.muted ? 0 : this.volume;
  }

  /** @param {boolean} paused */
  #setPaused(paused) {
    if (this.#open) this.#open.paused = paused;
    const changed = paused !== this.paused;
    this.#paused = paused;
    if (!changed) return;
    this.#tell(paused ? "pause" : "play");
    this.#refresh();
  }

  /** @param {number} index of a rendition; -1 = automatic; the one after the last = audio alone */
  #selectQuality(index) {
    this.#open?.chooseQuality(index);
    this.#refresh();
  }

  /** Controls such as media-chrome's go live from a pause by seeking to the end and then playing. @param {number} seconds */
  #seek(seconds) {
    const deck = this.#deck, { seekable, complete } = deck;
    const toLive = this.paused && !complete && seekable !== null && seconds >= seekable[1] - LIVE_EDGE;
    const begun = deck.seek(seconds);
    this.#resumeLive = toLive && deck.behindLive;
    this.#sought(begun);
  }

  /** @param {boolean | undefined} begun whether a seek has begun */
  #sought(begun) {
    if (!begun) return;
    this.#media.seeking = true;
    this.#tell("seeking");
    this.#refresh();
  }

  /** @param {...string} types */
  #tell(...types) {
    for (const type of types) this.dispatchEvent(new Event(type));
  }

  /** Brings the state, the controls and the page's listeners up to date. */
  #refresh() {
    const pipeline = this.#open, now = performance.now();
    if (!pipeline) return;
    pipeline.screen.film.buffer = this.buffer * 1000;
    pipeline.hidden = !this.#visible;
    const state = pipeline.update(now, { chosen: this.#chosen, played: this.#media.played });
    const { seekable, complete, behindLive, seeking, ahead, currentTime: position } = pipeline.deck;
    const { size } = pipeline.output, slotted = this.slot === "media";
    const events = this.#media.update(now, { state, size, seekable, position, ahead, behindLive, complete, seeking, slotted });
    if (this.#media.played && !this.#stale) this.#paused ??= false; // autoplay has had its effect
    this.#text = pipeline.describe(this.#words);
    this.#awake.wanted = isPlaying(state) && pipeline.hasVideo && !document.hidden && this.#visible;
    this.#lists.update(pipeline.offer);
    mediaSession()?.update(this, { state, audible: this.mediasession && pipeline.audible && pipeline.hasAudio, webAudio: pipeline.usesWebAudio });
    this.#showCaptions();
    this.#showControls(pipeline);
    const detail = { state, message: this.#text };
    for (const type of events) {
      if (type === "state") this.dispatchEvent(new CustomEvent(type, { detail }));
      else if (type === "waiting") this.#tellWaiting();
      else this.#tell(type);
    }
  }

  /** To pages, "waiting" is the chooser's event. Only inside media-chrome, whose spinner listens for nothing else, is it also a
   * media element's. It has the chooser's fields then, for the page's own listeners. */
  #tellWaiting() {
    if (this.slot === "media") this.dispatchEvent(new CustomEvent("waiting", { detail: { full: false, waitMs: 0 } }));
  }

  /** @param {Pipeline} pipeline */
  #showControls(pipeline) {
    const { state } = this, { seekable, complete, behindLive } = pipeline.deck, { canFloat, canFullScreen, fullScreen } = this.#presentation;
    const thumbnail = this.#thumbnail.show(this.poster || this.run ? "" : pipeline.thumbnail);
    this.#controls.show({
      ...pipeline.tracks(this.#words), state, text: this.#text, words: this.#words, controls: this.controls,
      poster: pipeline.blank ? this.poster || thumbnail : "",
      position: seekable && { start: seekable[0], end: seekable[1], time: this.currentTime, complete, rewound: complete || behindLive || state !== "live" },
      behindLive, audible: pipeline.audible, volume: this.volume, captions: this.#captions.labels, caption: this.#captions.showing,
      floats: canFloat, canFullScreen, fullScreen, facts: factsOf(this.stats, pipeline.rendition),
    });
  }
}

define("moq-player", MoqPlayer);

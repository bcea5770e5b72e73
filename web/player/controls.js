// What the player shows: the picture, its state, and the controls. It decides nothing about playback.

import { make, setText } from "../element.js";
import { setIcon } from "./icons.js";
import { SeekBar, SKIP } from "./seekbar.js";
import { Settings } from "./settings.js";
import { isBusy, isError, isPlaying } from "./state.js";
import { style } from "./style.js";
import { fill } from "./words.js";

/** Milliseconds after the last touch, movement or key until the controls hide. */
const IDLE = 3000;

/** By how much an arrow key changes the volume. */
const STEP = 0.1;

/** What a viewer can do.
 * @typedef {object} Actions
 * @property {() => void} togglePlay
 * @property {() => void} toggleSound
 * @property {() => void} toggleFullScreen
 * @property {() => void} toggleFloating
 * @property {(seconds: number) => void} seek
 * @property {() => void} prepareSeek
 * @property {() => void} seekToLive
 * @property {(volume: number) => void} setVolume
 * @property {(index: number) => void} chooseQuality -1 = automatic
 * @property {(index: number) => void} chooseAudio
 * @property {(index: number) => void} chooseCaptions -1 = off */

/** What there is to show.
 * @typedef {object} View
 * @property {import("./state.js").State} state
 * @property {string} text the state in words
 * @property {import("./words.js").Words} words
 * @property {boolean} controls
 * @property {string} poster its URL; "" = none now
 * @property {import("./seekbar.js").Position | null} position null: it cannot seek
 * @property {boolean} behindLive it can go back to the live broadcast
 * @property {boolean} offered nothing is live, and the last show can be played
 * @property {boolean} recorded a recording is on screen
 * @property {boolean} missesLive the broadcast has come on the air meanwhile
 * @property {boolean} audible
 * @property {boolean} blocked the browser wants a click before it plays sound
 * @property {string} silent why the audio cannot be played; "" = it can
 * @property {number} volume
 * @property {string[]} qualities
 * @property {number} quality that was chosen; -1 = automatic
 * @property {string[]} audioTracks
 * @property {number} audioTrack
 * @property {string[]} captions
 * @property {number} caption -1 = off
 * @property {boolean} slow the line does not carry the video
 * @property {boolean} audioOnly the video is left out
 * @property {boolean} resumedLive a pause has just ended at the live edge, although there is a recording
 * @property {boolean} floats picture-in-picture is possible
 * @property {boolean} canFullScreen
 * @property {boolean} fullScreen it fills the screen now
 * @property {string} facts */

/** @param {string} id */
const button = (id) => make("button", { id, type: "button", part: `button ${id}` });

export class Controls {
  canvas = make("canvas", { width: "640", height: "360", role: "img", part: "picture" });
  video = make("video", { hidden: "", playsinline: "", part: "picture" });
  #poster = make("img", { alt: "", hidden: "", part: "poster" });
  #spinner = make("div", { id: "spinner", part: "spinner" });
  #state = make("p", { id: "state", role: "status", part: "state" });
  #resume = button("resume");
  #lastShow = button("lastshow");
  #recording = make("span", { id: "recording", part: "recording" });
  #liveNow = button("livenow");
  #unmute = button("unmute");
  #note = make("p", { id: "note", "aria-live": "polite", part: "note" });
  #facts = make("pre", { id: "facts", hidden: "", part: "facts" });
  #play = button("play");
  #sound = button("sound");
  #volume = make("input", { id: "volume", type: "range", min: "0", max: "1", step: "0.05", part: "volume" });
  #seekBar = new SeekBar((seconds) => this.#actions.seek(seconds), () => this.#actions.prepareSeek());
  #goLive = button("golive");
  #badge = make("span", { id: "badge", "aria-hidden": "true", part: "live" });
  #settings = new Settings({
    quality: (index) => this.#actions.chooseQuality(index - 1),
    audio: (index) => this.#actions.chooseAudio(index),
    subtitles: (index) => this.#actions.chooseCaptions(index - 1),
  });
  #details = button("details");
  #float = button("float");
  #full = button("full");
  #stage = make("div", { id: "stage", tabindex: "-1" }, // so that keys work after a click on the picture
    this.canvas, this.video, this.#poster,
    make("div", { id: "middle", part: "middle" }, this.#spinner, this.#resume, this.#state, this.#lastShow),
    make("div", { id: "corner", "aria-live": "polite" }, this.#recording, this.#liveNow),
    this.#unmute, this.#note, this.#facts,
    make("div", { id: "bar", part: "bar" }, this.#seekBar.slider, this.#play, this.#sound, this.#volume, this.#seekBar.time, this.#goLive,
      this.#badge, this.#settings.button, this.#settings.panel, this.#details, this.#float, this.#full));
  #actions;
  #view = /** @type {View | null} */ (null);
  #touched = performance.now();

  /** @param {HTMLElement} host @param {Actions} actions */
  constructor(host, actions) {
    this.#actions = actions;
    const root = host.attachShadow({ mode: "open" });
    root.adoptedStyleSheets = [style()];
    root.append(this.#stage);
    this.#unmute.append(make("span"));
    this.#play.onclick = actions.togglePlay;
    this.#sound.onclick = actions.toggleSound;
    this.#resume.onclick = () => this.#vanishing(actions.togglePlay);
    this.#unmute.onclick = () => this.#vanishing(() => actions.setVolume(this.#view?.volume ?? 1));
    this.#lastShow.onclick = () => this.#vanishing(() => actions.seek(0));
    this.#goLive.onclick = this.#liveNow.onclick = () => this.#vanishing(actions.seekToLive);
    this.#details.onclick = () => this.#toggleDetails();
    this.#float.onclick = actions.toggleFloating;
    this.canvas.onclick = this.video.onclick = () => { if (this.#view?.blocked) actions.setVolume(this.#view.volume); };
    this.#full.onclick = this.canvas.ondblclick = this.video.ondblclick = () => { if (this.#view?.controls) actions.toggleFullScreen(); };
    this.#volume.oninput = () => actions.setVolume(this.#volume.valueAsNumber);
    // A touch counts at its click, or the bar would appear under the finger and take the click.
    this.#stage.onpointermove = ({ pointerType }) => { if (pointerType !== "touch") this.#wake(); };
    this.#stage.onclick = () => this.#wake();
    for (const type of ["click", "keydown"]) this.#stage.addEventListener(type, (event) => this.#settings.dismiss(event));
    host.addEventListener("keydown", (event) => this.#key(event));
  }

  /** @param {View} view */
  show(view) {
    const { state, words } = this.#view = view, stopped = state === "paused" || state === "ended" && view.position !== null;
    this.#stage.dataset.state = state;
    this.#stage.classList.toggle("bare", !view.controls);
    this.#stage.classList.toggle("stopped", state === "unset" || isError(state) && state !== "unsupported"); // whose audio plays on
    this.#stage.classList.toggle("idle", view.controls && isPlaying(state) && !this.#settings.open && performance.now() - this.#touched > IDLE);
    this.canvas.setAttribute("aria-label", words.picture);
    this.#poster.hidden = !view.poster;
    if (view.poster && this.#poster.getAttribute("src") !== view.poster) this.#poster.src = view.poster;

    setText(this.#state, view.text);
    this.#spinner.hidden = !isBusy(state);
    this.#resume.hidden = !stopped;
    label(this.#resume, "play", words.play);
    this.#lastShow.hidden = !view.offered;
    setText(this.#lastShow, words.lastShow);
    this.#recording.hidden = !view.recorded;
    setText(this.#recording, words.recording);
    this.#liveNow.hidden = !view.missesLive;
    setText(this.#liveNow, words.liveNow);
    this.#unmute.hidden = !view.blocked || !isPlaying(state);
    label(this.#unmute, "mute", words.unmute);
    setText(/** @type {Node} */ (this.#unmute.lastChild), words.unmute);
    this.#stage.classList.toggle("audio-only", view.audioOnly);
    setText(this.#note, noteOf(view));
    this.#note.hidden = !this.#note.textContent;
    setText(this.#facts, view.facts);
    this.#showBar(view, stopped);
  }

  /** @param {View} view @param {boolean} stopped a click would start it */
  #showBar({ words, audible, ...view }, stopped) {
    this.#seekBar.show(view.position, words);
    this.#goLive.hidden = !view.behindLive;
    setText(this.#goLive, words.backToLive);
    if (stopped) label(this.#play, "play", words.play);
    else label(this.#play, "pause", words.pause);
    if (audible) label(this.#sound, "sound", words.soundOff);
    else label(this.#sound, "mute", words.soundOn);
    this.#volume.value = String(audible ? view.volume : 0);
    this.#volume.setAttribute("aria-label", words.volume);
    setText(this.#badge, words.live);
    label(this.#settings.button, "settings", words.settings);
    this.#settings.show({
      quality: { name: words.quality, choices: view.qualities.length > 1 ? [words.automatic, ...view.qualities] : [], chosen: view.quality + 1 },
      audio: { name: words.audioTrack, choices: view.audioTracks.length > 1 ? view.audioTracks : [], chosen: view.audioTrack },
      subtitles: { name: words.captions, choices: view.captions.length > 0 ? [words.off, ...view.captions] : [], chosen: view.caption + 1 },
    });
    label(this.#details, "details", words.details);
    this.#details.setAttribute("aria-pressed", String(!this.#facts.hidden));
    this.#float.hidden = !view.floats;
    label(this.#float, "float", words.pictureInPicture);
    this.#full.hidden = !view.canFullScreen;
    label(this.#full, view.fullScreen ? "shrink" : "enlarge", words.fullScreen);
  }

  /** Runs the action of a button that then disappears, and would take the focus with it. @param {() => void} action */
  #vanishing(action) {
    this.#stage.focus({ preventScroll: true });
    action();
  }

  #wake() {
    this.#touched = performance.now();
    this.#stage.classList.remove("idle");
  }

  #toggleDetails() {
    this.#facts.hidden = !this.#facts.hidden;
    if (this.#view) this.show(this.#view);
  }

  /** @param {KeyboardEvent} event */
  #key(event) {
    const view = this.#view, { togglePlay, toggleSound, toggleFullScreen, setVolume, seek, seekToLive } = this.#actions;
    if (!view?.controls || event.ctrlKey || event.metaKey || event.altKey) return;
    this.#wake();
    const [target] = event.composedPath(), letter = event.key.length === 1 && event.key !== " ";
    if (!letter && [HTMLButtonElement, HTMLSelectElement, HTMLInputElement].some((type) => target instanceof type)) return; // the key is theirs
    /** @type {Record<string, (() => void) | undefined>} */
    const keys = {
      " ": togglePlay, k: togglePlay, m: toggleSound, f: toggleFullScreen, i: () => this.#toggleDetails(),
      arrowup: () => setVolume(view.volume + STEP), arrowdown: () => setVolume(view.volume - STEP),
    };
    const { position } = view;
    if (position) Object.assign(keys, { arrowleft: () => seek(position.time - SKIP), arrowright: () => seek(position.time + SKIP) });
    if (view.behindLive) keys.l = seekToLive;
    const action = keys[event.key.toLowerCase()];
    if (!action) return;
    action();
    event.preventDefault();
  }
}

/** Why the viewer does not get all of the broadcast; "" = nothing is missing. @param {View} view */
function noteOf({ words, silent, slow, audioOnly, resumedLive }) {
  if (silent) return fill(words.silent, { reason: silent });
  if (resumedLive) return words.resumedLive;
  if (slow) return audioOnly ? words.slowAudioOnly : words.slow;
  return audioOnly ? words.audioOnly : "";
}

/** @param {HTMLButtonElement} element @param {import("./icons.js").Icon} icon @param {string} text */
function label(element, icon, text) {
  setIcon(element, icon);
  if (element.title === text) return;
  element.title = text;
  element.setAttribute("aria-label", text);
}

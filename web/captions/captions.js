// The player's textTracks: lists the captions of what plays, and shows those that are switched on.

import { make } from "../element.js";
import { Overlay, overlayStyle } from "./overlay.js";
import { CaptionTrack } from "./track.js";

/** Captions that can be switched on. native: the browser's own track, when it plays HLS.
 * @typedef {{ id: string, label: string, language: string, native?: TextTrack }} Offer */

export class Captions {
  #owner = make("video"); // only a media element can make a TextTrackList
  #tracks = /** @type {Map<string, CaptionTrack>} */ (new Map());
  #overlay = new Overlay();
  #chosen = ""; // the id of the track that was showing when it left the list

  get textTracks() {
    return this.#owner.textTracks;
  }

  /** The names of the tracks, for a menu. */
  get labels() {
    return Array.from(this.textTracks, (track) => track.label);
  }

  /** The index of the track that is shown; -1 = none. */
  get showing() {
    return Array.from(this.textTracks).findIndex((track) => track.mode === "showing");
  }

  set showing(index) {
    this.#chosen = "";
    Array.from(this.textTracks).forEach((track, i) => {
      if (i === index) track.mode = "showing";
      else if (track.mode === "showing") track.mode = "disabled";
    });
  }

  /** Puts the captions over a video element in a shadow tree. @param {HTMLVideoElement} video */
  mount(video) {
    const root = /** @type {ShadowRoot} */ (video.getRootNode());
    root.adoptedStyleSheets = [...root.adoptedStyleSheets, overlayStyle()];
    video.after(this.#overlay.element);
  }

  /** Shows the captions of the frame on the screen. @param {import("./embedded.js").EmbeddedCaptions} embedded
   * @param {number} seconds the player's currentTime @param {boolean} visible whether there is video that they belong to
   * @param {number[]} size of the picture */
  showEmbedded(embedded, seconds, visible, size) {
    this.#list([...embedded.channels].sort().map(([id, language]) => ({ id, language, label: language ? `${id} (${language})` : id })));
    let shown = /** @type {import("./decoder.js").Line[] | null} */ (null);
    for (const [id, entry] of this.#tracks) {
      const { mode } = entry.track, wanted = mode !== "disabled" && visible;
      if (wanted) embedded.load();
      const lines = wanted ? embedded.lines(id) : [];
      entry.show(lines.map((line) => line.text).join("\n"), seconds);
      if (mode === "showing") shown ??= lines;
    }
    if (shown) this.#overlay.fit(size);
    this.#overlay.draw(shown ?? []);
  }

  /** Mirrors the tracks of an element that plays HLS. The browser decodes and draws them. @param {HTMLVideoElement} video */
  showNative(video) {
    const offers = Array.from(video.textTracks).filter(({ kind }) => kind === "captions" || kind === "subtitles")
      .map((native, i) => ({ id: /^CC[1-4]$/.test(native.label) ? native.label : `text${i + 1}`, label: native.label || `CC${i + 1}`, language: native.language, native }));
    this.#list(offers);
    for (const { id, native } of offers) {
      const entry = /** @type {CaptionTrack} */ (this.#tracks.get(id));
      if (native.mode !== entry.track.mode) native.mode = entry.track.mode;
      entry.show(Array.from(native.activeCues ?? [], (cue) => /** @type {VTTCue} */ (cue).getCueAsHTML?.()?.textContent ?? "").join("\n"), video.currentTime);
    }
    this.#overlay.draw([]);
  }

  /** Adds and removes tracks. The viewer's choice outlasts a change of source. @param {Offer[]} offers */
  #list(offers) {
    for (const [id, { track, element }] of this.#tracks) {
      if (offers.some((offer) => offer.id === id)) continue;
      if (track.mode === "showing") this.#chosen = id;
      element.remove();
      this.#tracks.delete(id);
    }
    for (const { id, label, language, native } of offers.filter((offer) => !this.#tracks.has(offer.id))) {
      const entry = new CaptionTrack(id, label, language);
      this.#tracks.set(id, entry);
      this.#owner.append(entry.element);
      if (this.showing < 0 && (id === this.#chosen || native?.mode === "showing")) this.showing = this.textTracks.length - 1;
    }
  }
}

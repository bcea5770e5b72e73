// The player's audioTracks and videoRenditions. The first follows HTML's AudioTrackList, the second the VideoRenditionList of
// the package media-tracks, which media-chrome reads.
//
// All accessors are on prototypes. V8 keeps those of a single object in its hidden class, where a closure would keep a removed
// player alive.

import { audioLabels } from "../media/metadata.js";

/** @typedef {Readonly<{ id: string, width: number, height: number, bitrate: number, codec: string }> & { selected: boolean }} VideoRendition */
/** @typedef {Readonly<{ id: string, kind: string, label: string, language: string }> & { enabled: boolean }} AudioTrack */

/** @typedef {((event: Event) => void) | null} Handler */
/** @template Entry
 * @typedef {EventTarget & Iterable<Entry> & { readonly length: number, readonly [index: number]: Entry, onchange: Handler }} List */

/** selectedIndex: the viewer's choice, -1 = automatic; activeIndex: the one that plays, -1 = none.
 * @typedef {List<VideoRendition> & { selectedIndex: number, readonly activeIndex: number, getRenditionById(id: string): VideoRendition | null,
 *   onaddrendition: Handler, onremoverendition: Handler }} VideoRenditionList */
/** @typedef {List<AudioTrack> & { getTrackById(id: string): AudioTrack | null, onaddtrack: Handler, onremovetrack: Handler }} AudioTrackList */

/** The renditions of a kind, and the index of the one that plays. @typedef {{ list: import("../media/catalog.js").Rendition[], now: number }} Choices */

/** @type {Choices} */
export const NO_CHOICES = { list: [], now: -1 };

export class TrackLists {
  #video;
  #audio;

  /** @param {{ selectRendition: (index: number) => void, selectAudio: (name: string) => void }} actions index: -1 = automatic */
  constructor({ selectRendition, selectAudio }) {
    this.#video = new Model("rendition", RenditionsView, RenditionEntry, selectRendition);
    this.#audio = new Model("track", AudioView, AudioEntry, (index) => selectAudio(this.audioTracks[index].id));
  }

  /** @returns {VideoRenditionList} */
  get videoRenditions() {
    return /** @type {any} */ (this.#video.view);
  }

  /** @returns {AudioTrackList} */
  get audioTracks() {
    return /** @type {any} */ (this.#audio.view);
  }

  /** @param {{ video: Choices, audio: Choices, selected: number }} offer selected: the video rendition that the viewer has chosen */
  update({ video, audio, selected }) {
    const labels = audioLabels(audio.list);
    this.#video.active = video.now;
    this.#video.update(video.list.map(({ name, width, height, bitrate = 0, codec }) => ({ id: name, width, height, bitrate, codec })), selected);
    this.#audio.update(audio.list.map(({ name, language = "" }, i) => ({ id: name, kind: i === 0 ? "main" : "alternative", label: labels[i], language })), audio.now);
  }
}

/** An entry stays the same object for as long as this text does. The bitrate is left out: publishers revise it as they measure,
 * and media-chrome closes an open menu when an entry is replaced. @param {{ id: string }} fields */
function identityOf(fields) {
  return JSON.stringify({ ...fields, bitrate: undefined });
}

/** Whether the entries that two lists share are in a different order. @param {object[]} before @param {object[]} after */
function reordered(before, after) {
  const kept = before.filter((entry) => after.includes(entry));
  return after.filter((entry) => before.includes(entry)).some((entry, i) => entry !== kept[i]);
}

/** What is behind a list. At most one entry is chosen. */
class Model {
  entries = /** @type {{ id: string }[]} */ ([]);
  /** The indexes of the entry that is chosen, and of the one that plays; -1 = none. */
  chosen = -1;
  active = -1;
  /** What the page gets. @type {EventTarget} */
  view;
  choose;
  #byIdentity = /** @type {Map<string, { id: string }>} */ (new Map());
  #noun;
  #Entry;

  /** @param {string} noun in the names of events, as in "addtrack" @param {new (model: Model) => EventTarget} View
   * @param {new (model: Model) => object} Entry @param {(index: number) => void} choose is called when the page chooses an entry */
  constructor(noun, View, Entry, choose) {
    this.#noun = noun;
    this.#Entry = Entry;
    this.choose = choose;
    const view = this.view = new View(this);
    for (const type of [`add${noun}`, `remove${noun}`, "change"]) {
      Reflect.set(view, `on${type}`, null);
      view.addEventListener(type, (event) => Reflect.get(view, `on${type}`)?.call(view, event));
    }
  }

  /** @param {string} id */
  find(id) {
    return this.entries.find((entry) => entry.id === id) ?? null;
  }

  /** @param {object} entry */
  isChosen(entry) {
    return this.entries[this.chosen] === entry;
  }

  /** Chooses an entry, unless it has left the list. @param {object} entry */
  chooseEntry(entry) {
    const index = this.entries.findIndex((listed) => listed === entry);
    if (index >= 0) this.choose(index);
  }

  /** The fields become each entry's own, because media-chrome copies entries with the spread syntax.
   * @param {{ id: string }[]} descriptions the fields of each entry @param {number} chosen */
  update(descriptions, chosen) {
    const before = this.entries, chosenBefore = before[this.chosen];
    this.#byIdentity = new Map(descriptions.map((fields) => {
      const identity = identityOf(fields), entry = this.#byIdentity.get(identity) ?? new this.#Entry(this);
      return [identity, Object.assign(entry, fields)];
    }));
    this.entries = [...this.#byIdentity.values()];
    this.chosen = chosen;
    Object.assign(this.view, this.entries);
    for (let i = this.entries.length; i < before.length; i++) Reflect.deleteProperty(this.view, i);
    for (const entry of before) if (!this.entries.includes(entry)) this.#tell(`remove${this.#noun}`, entry);
    for (const entry of this.entries) if (!before.includes(entry)) this.#tell(`add${this.#noun}`, entry);
    if (this.entries[chosen] !== chosenBefore || reordered(before, this.entries)) this.#tell("change");
  }

  /** Sends an event once the update is complete. @param {string} type @param {object} [entry] */
  #tell(type, entry) {
    const event = Object.assign(new Event(type), entry && { [this.#noun]: entry });
    queueMicrotask(() => this.view.dispatchEvent(event));
  }
}

class RenditionsView extends EventTarget {
  #model;

  /** @param {Model} model */
  constructor(model) {
    super();
    this.#model = model;
  }

  get length() { return this.#model.entries.length; }
  [Symbol.iterator]() { return this.#model.entries.values(); }
  /** @param {string} id */
  getRenditionById(id) { return this.#model.find(id); }
  get activeIndex() { return this.#model.active; }
  get selectedIndex() { return this.#model.chosen; }
  set selectedIndex(index) { this.#model.choose(Object.hasOwn(this.#model.entries, Number(index)) ? Number(index) : -1); }
}

class AudioView extends EventTarget {
  #model;

  /** @param {Model} model */
  constructor(model) {
    super();
    this.#model = model;
  }

  get length() { return this.#model.entries.length; }
  [Symbol.iterator]() { return this.#model.entries.values(); }
  /** @param {string} id */
  getTrackById(id) { return this.#model.find(id); }
}

class RenditionEntry {
  #model;

  /** @param {Model} model */
  constructor(model) {
    this.#model = model;
  }

  get selected() { return this.#model.isChosen(this); }
  set selected(selected) {
    if (selected) this.#model.chooseEntry(this);
    else if (this.selected) this.#model.choose(-1);
  }
}

class AudioEntry {
  #model;

  /** @param {Model} model */
  constructor(model) {
    this.#model = model;
  }

  /** One track always plays, so false changes nothing. */
  get enabled() { return this.#model.isChosen(this); }
  set enabled(enabled) {
    if (enabled) this.#model.chooseEntry(this);
  }
}

// Follows the recordings of a broadcast: chooses the timeline to offer, finds those of its spans that can be played, and keeps
// open only the few replays that this takes. Times are in milliseconds.

import { Replay } from "../media/replay.js";
import { AllSpans, wholeRun } from "../media/spans.js";

/** How long a run that is no longer announced stays in the timeline. An archive announces it anew when it comes back on the air. */
const GRACE = 2000;

/** @typedef {import("../media/spans.js").Span} Span */
/** @typedef {import("../media/spans.js").Listing} Listing */

export class Recordings {
  /** The runs that are announced. @type {Set<string>} */
  runs = new Set();
  /** Where they are. @type {import("../media/replay.js").Connection | null} */
  connection = null;
  /** The run that is pinned, live or the newest; "" = there is none, or it is not known yet. */
  head = "";
  /** What can be played, in order, without what retention is known to have deleted. @type {Span[]} */
  spans = [];
  #listing = /** @type {Listing | null} */ (null);
  #all = new AllSpans(); // of the listing's timeline
  #replays = /** @type {Map<string, Replay>} */ (new Map());
  #needed = /** @type {Set<string>} */ (new Set()); // of those, since the last update began
  #known = /** @type {Map<string, { seen: number, start: number }>} */ (new Map()); // of listed runs: when announced, and the oldest timestamp
  #clock;
  #changed;

  /** @param {ConstructorParameters<typeof Replay>[1]} clock @param {() => void} changed */
  constructor(clock, changed) {
    this.#clock = clock;
    this.#changed = changed;
  }

  /** Names the timeline; "" = there is none. */
  get id() {
    return this.#listing?.id ?? "";
  }

  /** Opens the replay of a run, until an update does not need it. @param {string} run */
  replay(run) {
    const replay = this.#replays.get(run) ?? new Replay(run, this.#clock, this.#changed);
    this.#replays.set(run, replay);
    this.#needed.add(run);
    replay.connection = this.runs.has(run) ? this.connection : null;
    return replay;
  }

  /** The span at a position, or the next one, or else the last. There must be one. @param {number} position */
  at(position) {
    return this.spans.find((span) => position < span.to + span.shift) ?? this.spans[this.spans.length - 1];
  }

  /** @param {Span} span */
  after({ number }) {
    return this.spans.find((span) => span.number > number);
  }

  /** A span as it is listed now; undefined: it no longer is. @param {Span} span */
  listed({ number }) {
    return this.#all.spans.find((span) => span.number === number);
  }

  /** @param {number} now @param {{ pinned: string, live: string, playing: Span | null }} viewer pinned: the run that the page asks
   *   for; live: the one that the live catalog names; playing: its timeline stays */
  update(now, { pinned, live, playing }) {
    this.#needed.clear();
    this.head = pinned || this.#recordingOf(live) || this.#newest();
    const listing = this.head ? this.replay(this.head).listing : undefined;
    if (playing) this.#listing = [listing, this.replay(playing.run).listing].find((other) => other?.id === this.id) ?? this.#listing;
    else this.#listing = pinned || listing === null ? wholeRun(this.head) : listing ?? null;
    const source = [...this.#needed].map((run) => this.replay(run)).find((replay) => replay.listing === this.#listing);
    this.#all.update(this.#listing, (number) => source?.page(number));
    this.#review(now, playing);
    for (const span of [this.spans[0], this.spans.at(-1), playing && this.after(playing)]) if (span) this.replay(span.run);
    for (const [run, replay] of this.#replays) if (!this.#needed.has(run) && this.#replays.delete(run)) replay.connection = null;
  }

  close() {
    this.runs = new Set();
    this.connection = null;
    for (const replay of this.#replays.values()) replay.connection = null;
  }

  /** An archive adds a suffix to a run that goes on after its recording was deleted. @param {string} run */
  #recordingOf(run) {
    if (!run || this.runs.has(run)) return run;
    return [...this.runs].filter((other) => other.startsWith(`${run}_`)).sort().at(-1) ?? run;
  }

  /** Asks the run that began last which one was on the air last. */
  #newest() {
    const last = [...this.runs].reduce((a, b) => (a > b ? a : b), ""), listing = last ? this.replay(last).listing : undefined;
    if (listing === undefined) return "";
    return listing && this.runs.has(listing.newest) ? listing.newest : last;
  }

  /** Sets the spans. While nothing is announced the relay or the archive is away, and they stay.
   * @param {number} now @param {Span | null} playing */
  #review(now, playing) {
    const listed = this.#all.spans, before = this.#known;
    this.#known = new Map();
    this.spans = listed.flatMap((span) => {
      const known = before.get(span.run) ?? { seen: -Infinity, start: -Infinity }, tracks = this.#replays.get(span.run)?.tracks ?? [];
      if (this.runs.has(span.run) || span.run === playing?.run) known.seen = now;
      else if (this.runs.size > 0 ? now - known.seen > GRACE : known.seen === -Infinity) return [];
      else if (this.runs.size === 0) known.seen = now;
      if (tracks.length > 0) known.start = Math.min(...tracks.map((t) => t.start));
      else if (this.#replays.get(span.run)?.ended) known.start = Infinity; // it has nothing that this player can read
      this.#known.set(span.run, known);
      const from = Math.max(span.from, known.start);
      return from < span.to ? [{ ...span, from }] : [];
    });
  }
}

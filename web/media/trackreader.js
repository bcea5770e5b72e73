// Fetches the groups of a recorded track from a time on, a few seconds ahead, and hands out their frames in order. Times are
// in milliseconds.

import { Download } from "../abr/download.js";
import { readGroups } from "./recordedgroups.js";
import { samplesOf } from "./samples.js";

/** How far it fetches ahead, and as how many groups at least and at most. */
const AHEAD = 6000, FEWEST = 2, MOST = 128;

/** Another group of video is fetched once less than so much is on its way. A relay shares the line equally among fetches, so more
 * would hold up the frame that is due next, and the audio. */
const WINDOW = 1000;

/** A first group that lasts so long is fetched alone, so that its picture comes sooner. */
const ALONE = 200;

/** The pause after a fetch that has failed, and how often one may fail on one connection until its group is left out. */
const PAUSE = 500, ATTEMPTS = 6;

/** How long the newest group has to bring nothing until all its frames count as read. It stays open until the next begins. */
const QUIET = 1000;

/** @typedef {{ payload: Uint8Array, first: boolean, from: number, to: number }} RecordedFrame first: of its group; from, to: the
 *   timestamps of its first and last sample */

/** @typedef {object} FetchedGroup
 * @property {number} sequence
 * @property {"open" | "done" | "missing"} state
 * @property {RecordedFrame[]} frames that have not been taken
 * @property {RecordedFrame[]} unmeasured frames that came before an earlier group was complete
 * @property {number} from the timestamp of its first frame; NaN: that has not come
 * @property {number} arrived how much of its media has come
 * @property {number} had how many of its frames have come, live or in a fetch
 * @property {number} repeated how many frames that have come live the fetch has yet to bring again
 * @property {AbortController} quit */

export class TrackReader {
  /** By how much the timestamps in the frames are ahead of the timeline's; null: no frame has come. @type {number | null} */
  skew = null;
  /** How its frames arrive. */
  download = new Download();
  /** Whether it begins no fetch for now. */
  held = false;
  /** What has arrived of the track live. @type {import("./recentgroups.js").RecentGroups | null} */
  recent = null;
  #groups = /** @type {FetchedGroup[]} */ ([]);
  #next = /** @type {number | null} */ (null); // the group to fetch next; null = not looked up yet
  #searching = false;
  #listing = { first: 0, last: -1, groups: /** @type {number[]} */ ([]) }; // the archive's, where the timeline does not tell
  #begun = false; // a group has arrived whole
  #heard = { sequence: -1, at: 0 }; // the last frame of the highest group, and when it came
  #over = new AbortController(); // of the search
  #closed = false;
  #replay;
  #timeline;
  #time;
  #clock;
  #came;

  /** @param {import("./replay.js").Replay} replay @param {import("./replay.js").RecordedTrack} track @param {number} time
   * @param {Pick<typeof import("../chooser/clock.js").clock, "now" | "sleep">} clock
   * @param {(bytes: number) => void} came is called when there is something new */
  constructor(replay, track, time, clock, came) {
    this.track = track;
    this.#replay = replay;
    this.#timeline = replay.timeline(track);
    this.#time = time;
    this.#clock = clock;
    this.#came = came;
  }

  /** Whether the track has ended, and all of it was taken. */
  get done() {
    return this.track.end < Infinity && this.drained && this.#groups.length === 0;
  }

  /** Whether all was taken that is recorded so far. */
  get drained() {
    const last = this.#lastGroup;
    if (this.peek() || !this.#timeline.arrived || this.#searching || Number(this.#next) <= last) return false;
    const [open] = this.#groups, { sequence, at } = this.#heard;
    return !open || open.sequence === last && open.sequence === sequence && this.#clock.now() - at >= QUIET;
  }

  /** The timestamp up to which frames have arrived without a gap; -Infinity: none waits. */
  get reach() {
    const open = this.#groups.findIndex(({ state }) => state === "open");
    return this.#groups.slice(0, open < 0 ? undefined : open + 1).findLast(({ frames }) => frames.length > 0)?.frames.at(-1)?.to ?? -Infinity;
  }

  /** Whether a fetch is still bringing frames that have come live. It has to begin with the first of its group. */
  get repeats() {
    return this.#groups.some(({ state, repeated }) => state === "open" && repeated > 0);
  }

  /** How long a group lasts on average. */
  get step() {
    return this.#timeline.step;
  }

  /** The next frame; undefined: it is not there yet. It also starts the fetches that are due. */
  peek() {
    while (this.#groups[0]?.frames.length === 0 && this.#groups[0].state !== "open") {
      const { sequence, state } = /** @type {FetchedGroup} */ (this.#groups.shift());
      if (state === "missing") this.#skip(sequence);
    }
    this.#fill();
    return /** @type {RecordedFrame | undefined} */ (this.#groups[0]?.frames[0]);
  }

  /** Removes the frame that peek has returned. */
  take() {
    this.#groups[0].frames.shift();
  }

  /** The track has stopped: its open group may bring more, but nothing is due. */
  rest() {
    for (const group of this.#groups) this.#replay.rest(group);
  }

  close() {
    this.#closed = true;
    this.#over.abort();
    for (const group of this.#groups) group.quit.abort();
  }

  /** Gives up a group that is still arriving when a later one is due. @param {number} time */
  catchUp(time) {
    const [first] = this.#groups;
    if (first?.state !== "open") return;
    const due = this.#timeline.groupAt(time);
    if (due <= first.sequence) return;
    this.#dropBefore(due);
    this.#next = Math.max(Number(this.#next), due);
    this.download.missed(this.#clock.now());
    this.#measure();
  }

  /** @param {number} sequence */
  #dropBefore(sequence) {
    for (const group of this.#groups) if (group.sequence < sequence) group.quit.abort();
    this.#groups = this.#groups.filter((group) => group.sequence >= sequence);
  }

  /** The newest group that is recorded in the track's format; -1: there is none. */
  get #lastGroup() {
    return Math.min(this.#timeline.last?.group ?? -1, this.track.lastGroup);
  }

  /** Whether so much video is on its way that another fetch would only compete with it. */
  get #busy() {
    if (this.track.rendition.kind !== "video") return false;
    const { step } = this.#timeline, open = this.#groups.filter(({ state }) => state === "open");
    return open.reduce((sum, { arrived }) => sum + Math.max(step - arrived, 0), 0) >= WINDOW;
  }

  #fill() {
    const { last, step } = this.#timeline;
    if (!last || this.#searching || this.#closed || this.held) return;
    this.#next ??= Math.max(this.#timeline.groupAt(this.#time), this.track.firstGroup);
    const most = Math.min(Math.max(Math.ceil(AHEAD / step), FEWEST), MOST);
    while (this.#groups.length < (!this.#begun && step >= ALONE ? 1 : most) && this.#next <= this.#lastGroup && !this.#busy) {
      this.#next = this.#from(this.#next);
      if (this.#searching || this.#next > this.#lastGroup) return;
      /** @type {FetchedGroup} */
      const group = {
        sequence: this.#next++, state: "open", frames: [], unmeasured: [], from: NaN, arrived: 0, had: 0, repeated: 0, quit: new AbortController(),
      };
      this.#groups.push(group);
      this.#recall(group);
      if (group.state === "open") this.#fetch(group, group.quit.signal);
    }
  }

  /** The lowest number from one on that is worth fetching. It begins a search if the archive has to tell. @param {number} number
   * @returns {number} */
  #from(number) {
    const listed = this.#timeline.from(number), { first, last, groups } = this.#listing;
    if (!this.#timeline.obscures(number)) return listed;
    if (first <= number && number <= last) return groups.find((group) => group >= number) ?? this.#from(Math.min(last + 1, listed));
    this.#list(number, listed);
    return number;
  }

  /** Fetches the archive's listing around a number. Without one, the track goes on at the next group of the timeline.
   * @param {number} first @param {number} listed that group */
  async #list(first, listed) {
    const { signal } = this.#over, rendition = { ...this.track.rendition, name: `${this.track.rendition.name}.recorded-groups` };
    this.#searching = true;
    this.#listing = { first, last: listed - 1, groups: [] };
    for (let attempts = 0; attempts < ATTEMPTS && !signal.aborted; attempts++) {
      try {
        for await (const payload of this.#replay.fetch({ ...this.track, rendition }, { sequence: first }, signal, () => {})) {
          const { groups, last } = readGroups(payload);
          if (last >= first) this.#listing = { first, last, groups };
        }
        break;
      } catch (err) {
        if (/** @type {Error} */ (err).name === "NotFoundError") break;
        await this.#clock.sleep(PAUSE, signal);
      }
    }
    this.#searching = false;
    if (!this.#closed) this.#came(0);
  }

  /** Fills a group with the frames that have come live. @param {FetchedGroup} group */
  #recall(group) {
    const { payloads = [], complete = false } = this.recent?.get(group.sequence) ?? {};
    for (const payload of payloads) this.#add(group, payload);
    group.repeated = payloads.length;
    if (!complete) return;
    group.state = "done";
    this.#begun = true;
  }

  /** Goes on after a group that the recording lacks. If the timeline lists it, retention has deleted it since, and perhaps
   * many more: the relay finds the oldest that is left. @param {number} sequence */
  async #skip(sequence) {
    if (!this.#timeline.lists(sequence)) {
      this.#next = Math.max(Number(this.#next), this.#timeline.afterHole(sequence));
      return;
    }
    if (sequence === this.#lastGroup) return;
    this.#dropBefore(Infinity);
    this.#searching = true;
    this.#next = sequence + 1;
    this.#next = await this.#replay.firstFrom(this.track, this.#next, this.#over.signal).catch(() => this.#next);
    this.#searching = false;
    if (!this.#closed) this.#came(0);
  }

  /** Fetches a group. If that breaks off, it is fetched again, and continues with the frames that are new.
   * @param {FetchedGroup} group @param {AbortSignal} signal */
  async #fetch(group, signal) {
    for (let failures = 0; group.state === "open" && !signal.aborted;) {
      const { connection } = this.#replay;
      try {
        let index = 0;
        for await (const payload of this.#replay.fetch(this.track, group, signal, (response) => this.download.follow(response))) {
          group.repeated = Math.max(group.repeated - 1, 0);
          if (index++ < group.had) continue;
          this.#add(group, payload);
          this.#came(payload.length);
        }
        group.state = "done";
        this.#begun = true;
      } catch (err) {
        const moved = connection !== this.#replay.connection;
        failures = moved || !connection || connection.link.signal.aborted ? 0 : failures + 1;
        if (!moved && /** @type {Error} */ (err).name === "NotFoundError" || failures >= ATTEMPTS) group.state = "missing";
        else if (!moved) await this.#clock.sleep(PAUSE, signal);
      }
    }
    if (signal.aborted) return;
    this.#measure();
    this.#came(0);
  }

  /** @param {FetchedGroup} group @param {Uint8Array} payload */
  #add(group, payload) {
    const first = group.had++ === 0;
    if (group.sequence >= this.#heard.sequence) this.#heard = { sequence: group.sequence, at: this.#clock.now() };
    const times = samplesOf(this.track.rendition, payload, first).map(({ pts }) => pts / 1000);
    if (times.length === 0) return;
    this.skew ??= times[0] - this.#timeline.timeOf(group.sequence);
    const frame = { payload, first, from: times[0], to: times.reduce((a, b) => Math.max(a, b)) };
    if (Number.isNaN(group.from)) group.from = frame.from;
    group.arrived = Math.max(group.arrived, frame.to - group.from);
    group.frames.push(frame);
    group.unmeasured.push(frame);
    this.#measure();
  }

  /** Tells the download of the frames that have arrived without a gap. */
  #measure() {
    for (const { unmeasured, state } of this.#groups) {
      for (const { payload, first, to } of unmeasured.splice(0)) this.download.frame(this.#clock.now(), to, payload.length, first);
      if (state === "open") return;
    }
  }
}

// The publisher's side of a subscription of moq-lite-05.

import { Writer } from "../bytes.js";
import { clock } from "../chooser/clock.js";
import { indexFrom } from "../messages/search.js";

/** The stream type of groups, answers to SUBSCRIBE, and codes of streams that are given up (sections 4, 8 and 13). */
const GROUP = 0, START = 0, END = 1, DROP = 2, CANCELLED = 1, EXPIRED = 0x34;

/** The code of SUBSCRIBE_DROP by which our relays tell unused numbers from stale groups. */
const UNUSED = 268;

/** How many declarations of unused numbers may wait for the relay. It takes further numbers for lost groups. */
const MAX_UNTOLD = 4096;

/** How many groups of a subscription are sent at a time; the others wait. */
const MAX_SENDING = 64;

/** The wait before a stream is opened again, in milliseconds. Browsers fail where the relay allows no more for now. */
const OPEN_RETRY = 20;

/** How long a relay may take to confirm the end of a subscription, in milliseconds. Ours waits up to 3 s for missing groups. */
const CONFIRM_TIMEOUT = 5000;

/** Gives a request up. @param {WritableStream} writable */
export function refuse(writable, code = CANCELLED) {
  if (!writable.locked) writable.abort(failure(code)).catch(() => {});
}

/** Gives a stream up. @param {WritableStreamDefaultWriter} writer @param {number} code */
export function drop(writer, code) {
  writer.abort(failure(code)).catch(() => {});
}

/** An error that carries the code to the relay, as WebTransport has it; a WebSocket's streams read the same field.
 * @param {number} code */
function failure(code) {
  const init = { message: `code ${code}`, streamErrorCode: code };
  if (typeof WebTransportError === "undefined") return Object.assign(new Error(init.message), init);
  try {
    return new WebTransportError(init.message, init); // as W3C has it
  } catch {
    // @ts-ignore: Chromium takes it as one argument
    return new WebTransportError(init);
  }
}

/** Sends the groups of a track to one relay. */
export class Served {
  #track;
  #id;
  #transport;
  #wanted = { maxAge: 0, start: -1, end: Infinity };
  #next = 0; // group
  #sending = /** @type {Map<import("../broadcast.js").GroupWriter, { over: AbortController, done: Promise<void> }>} */ (new Map());
  #left = false; // the relay wants no more
  #listening = Promise.resolve(); // until the relay has left
  #first = -1; // the number that START has named
  #unused = 0; // how many numbers were declared since
  #untold = 0; // declarations that are being written
  #delivered = 0; // how many groups were sent whole

  /** @param {import("../broadcast.js").TrackWriter} track @param {number} id @param {Pick<WebTransport, "createUnidirectionalStream">} transport */
  constructor(track, id, transport) {
    this.#track = track;
    this.#id = id;
    this.#transport = transport;
  }

  /** Serves until the track ends or the relay leaves. @param {import("../bytes.js").Cursor} request behind the name of the track
   * @param {import("../bytes.js").Reader} reader @param {WritableStream<Uint8Array>} writable */
  async run(request, reader, writable) {
    const track = this.#track;
    this.#want(request);
    const writer = writable.getWriter();
    this.#next = this.#wanted.start < 0 ? track.groups.at(-1)?.sequence ?? track.next : this.#wanted.start;
    this.#listening = this.#listen(reader);
    let ended = false;
    for (;;) {
      const { next } = track.bell;
      for (let i = indexFrom(track.groups, this.#next); i < track.groups.length && this.#sending.size < MAX_SENDING; i++) {
        const group = track.groups[i];
        if (this.#left || group.sequence > this.#wanted.end) break;
        this.#next = group.sequence + 1;
        const stale = this.#stale(group), { start } = this.#wanted;
        if (this.#first < 0 && !stale) {
          this.#first = start < 0 ? group.sequence : Math.max(group.sequence - group.unused, start); // the relay misses nothing there
          writer.write(answer(START, this.#first)).catch(() => {}); // #listen notices as well
        }
        if (this.#first >= 0) this.#declare(writer, Math.max(group.sequence - group.unused, this.#first), group.sequence - 1);
        if (!stale) this.#send(group);
      }
      for (const [group, { over }] of this.#sending) {
        if (over.signal.aborted || !(this.#left || this.#stale(group))) continue;
        over.abort();
        track.bell.ring(); // it may wait for a frame
      }
      if (!ended && !this.#left && track.over && this.#next >= track.next) {
        ended = true;
        writer.write(answer(END, track.next)).catch(() => {});
      }
      if (this.#left || (ended && this.#sending.size === 0)) break;
      await next;
    }
    await Promise.all([...this.#sending.values()].map(({ done }) => done));
    await writer.close();
  }

  /** Resolves when the session may close, after run. A relay cannot tell a group that was left out from a late one, so it
   * waits for that before it ends its side. If the session closes first, the relay takes the track for broken. */
  async confirmed() {
    if (this.#first < 0 || this.#delivered + this.#unused >= this.#next - this.#first) return;
    const left = new AbortController();
    this.#listening.then(() => left.abort());
    await clock.sleep(CONFIRM_TIMEOUT, left.signal);
  }

  /** Tells the relay of unused numbers, if there are any.
   * @param {WritableStreamDefaultWriter<Uint8Array>} writer @param {number} first @param {number} last */
  #declare(writer, first, last) {
    if (first > last || this.#untold >= MAX_UNTOLD) return;
    this.#unused += last + 1 - first;
    this.#untold++;
    const message = new Writer().varint(DROP).message((m) => m.varint(first).varint(last).varint(UNUSED)).done();
    writer.write(message).then(() => this.#untold--, () => {});
  }

  /** Reads what the relay wants: a range of groups, and how old they may be. @param {import("../bytes.js").Cursor} m */
  #want(m) {
    m.take(2); // priority, ordered
    const maxAge = m.varint(), start = m.varint() - 1, end = m.varint() - 1;
    this.#wanted = { maxAge: Math.min(maxAge, this.#track.info.maxAge), start, end: end < 0 ? Infinity : end };
  }

  /** Takes changes of that until the relay leaves. @param {import("../bytes.js").Reader} reader */
  async #listen(reader) {
    try {
      while (await reader.more()) {
        this.#want(await reader.message());
        this.#next = Math.max(this.#next, this.#wanted.start);
        this.#track.bell.ring();
      }
    } catch {
      // It has gone without a word.
    }
    this.#left = true;
    this.#track.bell.ring();
  }

  /** Whether newer groups have gone on for so long that nobody wants this one any more (section 14.2).
   * @param {import("../broadcast.js").GroupWriter} group */
  #stale({ after }) {
    const edge = this.#track.groups.findLast((g) => g.frames.length > 0)?.frames.at(-1);
    if (!after?.frames.length || !edge) return false;
    return ((edge.timestamp - after.frames[0].timestamp) * 1000) / this.#track.info.timescale >= this.#wanted.maxAge;
  }

  /** @param {import("../broadcast.js").GroupWriter} group */
  #send(group) {
    const over = new AbortController();
    const done = this.#copy(group, over.signal).catch(() => {}).then(() => {
      this.#sending.delete(group);
      this.#track.bell.ring(); // another group may be waiting
    });
    this.#sending.set(group, { over, done });
  }

  /** @param {import("../broadcast.js").GroupWriter} group @param {AbortSignal} signal ends it */
  async #copy(group, signal) {
    // What is newest goes first, of what is most urgent.
    const sendOrder = this.#track.info.priority * 2 ** 32 + group.rank;
    let stream = null;
    while (!stream && !signal.aborted) {
      stream = await this.#transport.createUnidirectionalStream({ sendOrder }).catch(() => clock.sleep(OPEN_RETRY, signal));
    }
    if (!stream) return;
    const writer = stream.getWriter(), abort = () => drop(writer, this.#left ? CANCELLED : EXPIRED);
    if (signal.aborted) return abort();
    signal.addEventListener("abort", abort);
    await writer.write(new Writer().varint(GROUP).message((m) => m.varint(this.#id).varint(group.sequence)).done());
    await group.copy(writer, signal);
    if (signal.aborted) return;
    await writer.close();
    this.#delivered++;
  }
}

/** @param {number} type @param {number} group */
function answer(type, group) {
  return new Writer().varint(type).message((m) => m.varint(group)).done();
}

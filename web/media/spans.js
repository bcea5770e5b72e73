// Reads timeline.json, which lists what was on the air as spans of runs: see docs/reference/timeline.md. Times are in milliseconds.

/** Spans that an archive lists at once, and the pages of as many earlier ones that are read. */
const MOST = 100, PAGES = 10;

/** @typedef {object} Span
 * @property {number} number its place in the timeline
 * @property {string} run
 * @property {number} from a timestamp of the run
 * @property {number} to the same, not included; Infinity while the run is on the air
 * @property {number} shift from the run's timestamps to positions in the timeline */

/** newest: the run that was on the air last, which may belong to a later timeline. pages: the numbers of those with earlier spans.
 * @typedef {{ id: string, newest: string, spans: Span[], pages: number[] }} Listing */

/** Spans that are malformed or out of order are left out. @param {any} json @returns {Listing | null} null: it has no span */
export function readListing(json) {
  const spans = /** @type {Span[]} */ ([]);
  for (const span of Array.isArray(json?.spans) ? json.spans.slice(-MOST) : []) {
    const { number, run, open, from_ns: from, to_ns: to, position_ns: position } = span ?? {};
    if (typeof run !== "string" || ![number, from, to, position].every(Number.isFinite) || number <= (spans.at(-1)?.number ?? -1)) continue;
    spans.push({ number, run, from: from / 1e6, to: open ? Infinity : to / 1e6, shift: (position - from) / 1e6 });
  }
  const pages = /** @type {any[]} */ (Array.isArray(json?.pages) ? json.pages.slice(-PAGES) : []).map((page) => page?.number).filter(Number.isSafeInteger);
  return spans.length > 0 ? { id: String(json.id), newest: String(json.newest), spans, pages } : null;
}

/** All that is recorded of a run, as a timeline of its own. @param {string} run @returns {Listing} */
export function wholeRun(run) {
  return { id: `run ${run}`, newest: run, spans: [{ number: 0, run, from: -Infinity, to: Infinity, shift: 0 }], pages: [] };
}

/** Joins the listings of a timeline with its pages. A page does not grow, so each is read once. */
export class AllSpans {
  /** In order. There are none until the first pages have come, which say where the timeline begins. @type {Span[]} */
  spans = [];
  #listing = /** @type {Listing | null} */ (null);
  #pages = /** @type {Map<number, Span[]>} */ (new Map());

  /** @param {Listing | null} listing @param {(number: number) => Span[] | undefined} read returns a page once it has come */
  update(listing, read) {
    if (listing?.id !== this.#listing?.id) {
      this.spans = [];
      this.#pages.clear();
    }
    let changed = listing !== this.#listing;
    this.#listing = listing;
    if (!listing) return;
    for (const number of listing.pages) {
      const page = this.#pages.has(number) ? undefined : read(number);
      if (page) this.#pages.set(number, page);
      changed ||= page !== undefined;
    }
    if (!changed) return;
    for (const number of this.#pages.keys()) if (!listing.pages.includes(number)) this.#pages.delete(number);
    if (this.spans.length === 0 && listing.pages.some((number) => !this.#pages.has(number))) return;
    const known = (/** @type {number} */ page) => this.spans.filter(({ number, to }) => Math.floor(number / MOST) === page && to < Infinity);
    const earlier = listing.pages.flatMap((number) => this.#pages.get(number) ?? known(number));
    this.spans = [...earlier.filter(({ number }) => number < listing.spans[0].number), ...listing.spans];
  }
}

// Reads timeline.json, which lists what was on the air as spans of runs: see docs/reference/timeline.md. Times are in milliseconds.

/** Spans that an archive lists. */
const MOST = 100;

/** @typedef {object} Span
 * @property {number} number its place in the timeline
 * @property {string} run
 * @property {number} from a timestamp of the run
 * @property {number} to the same, not included; Infinity while the run is on the air
 * @property {number} shift from the run's timestamps to positions in the timeline */

/** newest: the run that was on the air last, which may belong to a later timeline.
 * @typedef {{ id: string, newest: string, spans: Span[] }} Listing */

/** Spans that are malformed or out of order are left out. @param {any} json @returns {Listing | null} null: it has no span */
export function readListing(json) {
  const spans = /** @type {Span[]} */ ([]);
  for (const span of Array.isArray(json?.spans) ? json.spans.slice(-MOST) : []) {
    const { number, run, open, from_ns: from, to_ns: to, position_ns: position } = span ?? {};
    if (typeof run !== "string" || ![number, from, to, position].every(Number.isFinite) || number <= (spans.at(-1)?.number ?? -1)) continue;
    spans.push({ number, run, from: from / 1e6, to: open ? Infinity : to / 1e6, shift: (position - from) / 1e6 });
  }
  return spans.length > 0 ? { id: String(json.id), newest: String(json.newest), spans } : null;
}

/** All that is recorded of a run, as a timeline of its own. @param {string} run @returns {Listing} */
export function wholeRun(run) {
  return { id: `run ${run}`, newest: run, spans: [{ number: 0, run, from: -Infinity, to: Infinity, shift: 0 }] };
}

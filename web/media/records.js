// The records of MSF's event timelines (draft-ietf-moq-msf-01, section 8), and the catalog's list of data tracks. See
// docs/reference/events.md. Times are in milliseconds.

/** The event type of our own timelines, the track that has them, and its name for the events of the control API. */
export const EVENT_TYPE = "io.github.moqmesh.event", EVENTS = "events", API_EVENTS = "events.api";

/** The event types of binary SCTE-35. MSF's example has the older one. */
const SCTE35_TYPES = ["urn:scte:scte35:2022:bin", "urn:scte:scte35:2013:bin"];

/** How long after its end a publisher still repeats a record. */
export const LINGER = 10_000;

export const MAX_DURATION = 24 * 3_600_000;

/** Bytes of an id or a type, of a record's data and of an object. */
const MAX_NAME = 64, MAX_DATA = 8 << 10, MAX_OBJECT = 1 << 20;

/** Records in an object, and data tracks in a catalog. */
const MAX_RECORDS = 2048;
export const MAX_DATA_TRACKS = 32;

/** eventType: "" = a track of plain messages; recorded: a replay has groups of it.
 * @typedef {{ name: string, eventType: string, recorded?: boolean }} ListedTrack */

/** @typedef {object} EventRecord
 * @property {string} identity is the same for its repeats
 * @property {number} time on the video's clock
 * @property {number} duration
 * @property {string} type
 * @property {string} id "" = it has none
 * @property {string} run that an event of the control API belongs to
 * @property {unknown} value
 * @property {number} size of its data, in bytes */

/** Where an object stands. sent: its timestamp; wall: the Unix time of timestamp 0, null = unknown.
 * @typedef {{ eventType: string, sent: number, wall: number | null }} Context */

/** @param {string} text */
export const byteLength = (text) => new TextEncoder().encode(text).length;

/** Whether a value can be the id or the type of an event. @param {unknown} text @returns {text is string} */
export function isName(text) {
  return typeof text === "string" && text !== "" && byteLength(text) <= MAX_NAME && !/[\p{Cc}\p{Cs}]/u.test(text);
}

/** @param {unknown} value @returns {value is Record<string, any>} */
const isObject = (value) => typeof value === "object" && value !== null && !Array.isArray(value);

/** @param {unknown} value @returns {value is number} */
const isTime = (value) => typeof value === "number" && value >= 0 && value <= Number.MAX_SAFE_INTEGER;

/** Reads the field dataTracks of a hang catalog. @param {unknown} field @returns {ListedTrack[]} */
export function listedTracks(field) {
  const entries = Object.entries(isObject(field) ? field : {}).filter(([, entry]) => isObject(entry));
  return entries.slice(0, MAX_DATA_TRACKS).map(([name, { eventType, timeline }]) => (
    { name, eventType: typeof eventType === "string" ? eventType : "", recorded: timeline !== undefined }
  ));
}

/** Reads an object of a timeline. skipped: some or all of it is malformed, or beyond a limit.
 * @param {Uint8Array} payload @param {Context} context @returns {{ records: EventRecord[], skipped: boolean }} */
export function readRecords(payload, context) {
  try {
    const items = payload.length > MAX_OBJECT ? null : JSON.parse(new TextDecoder().decode(payload));
    if (!Array.isArray(items) || items.length > MAX_RECORDS) return { records: [], skipped: true };
    const records = items.flatMap((item) => readRecord(item, context) ?? []);
    return { records, skipped: records.length < items.length };
  } catch {
    return { records: [], skipped: true }; // no JSON, or nested too deeply
  }
}

/** A record has data and exactly one index, which MSF writes in upper case and the draft for SCTE-35 in lower case
 * (section 8.1). @param {unknown} item @param {Context} context @returns {EventRecord | null} */
function readRecord(item, context) {
  if (!isObject(item) || item.data === undefined) return null;
  const indexes = Object.keys(item).filter((key) => /^[mtl]$/i.test(key));
  const { data } = item, text = JSON.stringify(data), size = byteLength(text);
  if (indexes.length !== 1 || size > MAX_DATA) return null;
  const index = indexes[0].toLowerCase(), place = item[indexes[0]], time = timeOf(index, place, context);
  if (time === null) return null;
  if (context.eventType === EVENT_TYPE) return readEvent(data, time, size);
  const type = SCTE35_TYPES.includes(context.eventType) ? "scte35" : context.eventType;
  return { identity: `${index} ${place} ${text}`, time, duration: 0, type, id: "", run: "", value: data, size };
}

/** A record that cannot be placed on the video's clock takes the time at which it was sent. null: it is malformed.
 * @param {string} index @param {unknown} place @param {Context} context */
function timeOf(index, place, { sent, wall }) {
  if (index === "l") return Array.isArray(place) && place.length === 2 && place.every(isTime) ? sent : null;
  if (!isTime(place)) return null;
  if (index === "m") return place;
  return wall === null ? sent : place - wall;
}

/** @param {unknown} data @param {number} time @param {number} size @returns {EventRecord | null} */
function readEvent(data, time, size) {
  const { id, type, duration_ms: duration = 0, run = "", value = null } = isObject(data) ? data : {};
  if (!isName(id) || !isName(type) || !isTime(duration) || duration > MAX_DURATION) return null;
  return typeof run === "string" ? { identity: id, time, duration, type, id, run, value, size } : null;
}

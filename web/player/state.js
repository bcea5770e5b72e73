// Decides what state the player is in.

/** Milliseconds: how long a relay has to announce a broadcast that is live, and a broadcast to list its tracks. */
const ANNOUNCE = 1000, CATALOG = 3000;

/** Milliseconds for which an interrupted broadcast is expected back, as after the restart of a server. HLS playlists wait as long. */
const RETURN = 10_000;

/** Why a relay keeps the player out. @typedef {"untrusted" | "unauthorized" | "rejected" | "expired" | "forbidden"} Denial */

/** Why the player has no session. @typedef {"queued" | "full" | "unreachable" | "refused"} Obstacle */

/** @typedef {Denial | Obstacle | "unset" | "connecting" | "reconnecting" | "buffering" | "live" | "replay" | "paused" | "offline" | "empty" |
 *   "unrecorded" | "ended" | "unsupported"} State */

/** What a recording does that plays in place of the live broadcast. @typedef {"absent" | "waiting" | "running" | "finished"} Recording */

/** @typedef {object} Facts
 * @property {boolean} chosen whether the page names a broadcast
 * @property {boolean} paused
 * @property {boolean} unsupported the browser cannot play the video
 * @property {boolean} flows media is arriving
 * @property {boolean} played media has arrived before
 * @property {boolean} ended the broadcast was live, and is no more
 * @property {number | null} [interrupted] when it vanished although its publisher had not finished; null: it has not
 * @property {boolean} tracks it has video or audio
 * @property {number | null} linked when the session began; null: there is none
 * @property {number | null} announced when the relay announced the broadcast; null: it is not live
 * @property {Recording | null} [recording] null: none plays
 * @property {Obstacle | null} obstacle the last one
 * @property {Denial | null} denial */

/** @param {number} now in milliseconds @param {Facts} facts @returns {State} */
export function stateOf(now, facts) {
  const { linked, announced, obstacle, denial, recording } = facts;
  if (!facts.chosen) return "unset";
  if (facts.paused) return "paused";
  if (facts.unsupported) return "unsupported";
  if (facts.flows) return recording ? "replay" : "live";
  if (recording === "finished") return "ended";
  if (denial) return denial;
  const expected = announced === null && !recording && now - (facts.interrupted ?? -Infinity) < RETURN;
  if (expected) return (linked === null ? obstacle : null) ?? "reconnecting";
  // A relay that refuses a viewer does so in the first moments of a session.
  if (linked === null || now - linked < ANNOUNCE) return obstacle ?? (recording === "waiting" && linked !== null ? "buffering" : facts.ended && !recording ? "ended" : facts.played ? "reconnecting" : "connecting");
  if (recording) return recording === "absent" ? "unrecorded" : "buffering";
  if (announced === null) return facts.ended ? "ended" : "offline";
  return facts.tracks || now - announced < CATALOG ? "buffering" : "empty";
}

/** @param {State} state */
export function isPlaying(state) {
  return state === "live" || state === "replay";
}

/** Whether a state passes by itself, soon. @param {State} state */
export function isBusy(state) {
  return ["connecting", "reconnecting", "buffering", "queued", "full", "unreachable"].includes(state);
}

/** Whether a state lasts until the page or the viewer changes something. @param {State} state */
export function isError(state) {
  return ["untrusted", "unauthorized", "rejected", "expired", "forbidden", "unsupported", "refused"].includes(state);
}

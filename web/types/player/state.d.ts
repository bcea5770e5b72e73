export type Denial = "untrusted" | "unauthorized" | "rejected" | "expired" | "forbidden";
export type Obstacle = "queued" | "full" | "unreachable" | "refused";
export type State = Denial | Obstacle | "unset" | "connecting" | "reconnecting" | "buffering" | "live" | "replay" | "paused" | "offline" | "empty" | "unrecorded" | "ended" | "unsupported";
export type Recording = "absent" | "waiting" | "running" | "finished";
export type Facts = {
    /**
     * whether the page names a broadcast
     */
    chosen: boolean;
    paused: boolean;
    /**
     * the browser cannot play the video
     */
    unsupported: boolean;
    /**
     * media is arriving
     */
    flows: boolean;
    /**
     * media has arrived before
     */
    played: boolean;
    /**
     * the broadcast was live, and is no more
     */
    ended: boolean;
    /**
     * when it vanished although its publisher had not finished; null: it has not
     */
    interrupted?: number | null;
    /**
     * it has video or audio
     */
    tracks: boolean;
    /**
     * when the session began; null: there is none
     */
    linked: number | null;
    /**
     * when the relay announced the broadcast; null: it is not live
     */
    announced: number | null;
    /**
     * null: none plays
     */
    recording?: Recording | null;
    /**
     * the last one
     */
    obstacle: Obstacle | null;
    denial: Denial | null;
};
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
export declare function stateOf(now: number, facts: Facts): State;
/** @param {State} state */
export declare function isPlaying(state: State): state is "live" | "replay";
/** Whether a state passes by itself, soon. @param {State} state */
export declare function isBusy(state: State): boolean;
/** Whether a state lasts until the page or the viewer changes something. @param {State} state */
export declare function isError(state: State): boolean;

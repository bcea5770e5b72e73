import { Playback } from "../media/playback.js";
export type Live = Pick<import("../media/film.js").Film, "announced" | "ended" | "run" | "edge" | "position" | "qualities" | "substituted" | "recentAudio" | "suspended" | "paused">;
export type Options = import("../media/playback.js").Options & {
    run: string;
};
export type Place = {
    timeline: string;
    run: string;
    at: number;
    position: number;
    seekable: [number, number];
    currentTime: number;
};
export declare class Rewind {
    #private;
    /** What plays in place of the live broadcast. @type {Playback | null} */
    playback: Playback | null;
    /** Is called before the position jumps. played: what played has reached its end, and the viewer has not sought. */
    moved: (played: boolean) => void;
    /** @param {Live} live @param {import("../media/film.js").Engine} engine @param {Options} options */
    constructor(live: Live, engine: import("../media/film.js").Engine, options: Options);
    /** The ids of the runs that are announced, the oldest first. */
    get runs(): any[];
    /** From when to when the player can seek; null: it cannot. @returns {[number, number] | null} */
    get seekable(): [number, number] | null;
    /** null: there is no recording to tell it by. */
    get currentTime(): number;
    /** Seconds of media that have arrived beyond the position, live or in a recording. */
    get ahead(): number;
    /** Whether a pause has just ended at the live edge, because the recording has no rendition that the line carries and the
     * browser decodes. */
    get resumedLive(): boolean;
    /** Whether the recording has an end. */
    get complete(): boolean;
    get seeking(): boolean;
    /** Whether it plays a recording, and could show the live broadcast instead. */
    get behindLive(): boolean;
    /** Whether the viewer waits for a broadcast, and a seek would play its last show. */
    get offered(): boolean;
    /** Whether a broadcast has come on the air while a recording plays. */
    get missesLive(): boolean;
    /** @returns {import("./state.js").Recording | null} null: it shows the live broadcast, if there is one */
    get state(): import("./state.js").Recording | null;
    /** A pause keeps the position, if there is a recording and the line carries it. @param {boolean} paused */
    set paused(paused: boolean);
    /** @param {import("../media/film.js").Engine} engine */
    set engine(engine: import("../media/film.js").Engine);
    /** Follows the runs that a relay announces, while the session lasts. It announces none that the token may not read.
     * @param {Omit<import("../media/replay.js").Connection, "prefix">} connection @param {string} broadcast */
    watch({ session, link }: Omit<import("../media/replay.js").Connection, "prefix">, broadcast: string): Promise<void>;
    /** Begins to load what a seek needs. */
    prepare(): void;
    /** Returns whether it seeks. Before anything has played, it sets where a recording begins. @param {number} seconds */
    seek(seconds: number): boolean;
    /** Returns whether it has left a recording. */
    seekToLive(): boolean;
    /** Does what is due. Call it about twenty times a second. */
    tick(): void;
    close(): void;
}

import { TrackReader } from "./trackreader.js";
export type RecordedTrack = import("./replay.js").RecordedTrack;
export type Lane = {
    reader: TrackReader;
    begun: boolean;
    from: number;
    fed: number;
    joining: boolean;
};
export type Handover = {
    audio?: {
        rendition: import("./catalog.js").Rendition;
        recent: import("./recentgroups.js").RecentGroups;
    };
};
export type PlaybackClock = {
    readonly position: number;
    readonly running: boolean;
};
export type Options = {
    clock: Pick<typeof import("../chooser/clock.js").clock, "now" | "sleep">;
    quality: import("../abr/selection.js").Selection;
    /**
     * the name of the one that the viewer has chosen
     */
    audioTrack: () => string;
    came: (bytes: number) => void;
    /**
     * no track of its kind can be decoded
     */
    failed: (rendition: import("./catalog.js").Rendition) => void;
    /**
     * is called when the clock starts or stops, or a seek is done
     */
    changed: () => void;
};
/** @typedef {import("./replay.js").RecordedTrack} RecordedTrack */
/** What is fed of a kind. begun: the engine is ready for it; from: the position at which it began; fed: the highest time that it has had;
 * joining: it began during playback or a pause, and has not caught up yet.
 * @typedef {{ reader: TrackReader, begun: boolean, from: number, fed: number, joining: boolean }} Lane */
/** What the live broadcast leaves to a recording that goes on from its position. The frame at that position is on the screen, so
 * audio does not wait until video is fetched again. audio: what has arrived of it, also beyond the position.
 * @typedef {{ audio?: { rendition: import("./catalog.js").Rendition, recent: import("./recentgroups.js").RecentGroups } }} Handover */
/** What an engine plays by. @typedef {{ readonly position: number, readonly running: boolean }} PlaybackClock */
/** @typedef {object} Options
 * @property {Pick<typeof import("../chooser/clock.js").clock, "now" | "sleep">} clock
 * @property {import("../abr/selection.js").Selection} quality
 * @property {() => string} audioTrack the name of the one that the viewer has chosen
 * @property {(bytes: number) => void} came
 * @property {(rendition: import("./catalog.js").Rendition) => void} failed no track of its kind can be decoded
 * @property {() => void} changed is called when the clock starts or stops, or a seek is done */
export declare class Playback {
    #private;
    /** Whether the media at the position that was sought is still on its way. */
    seeking: boolean;
    /** Whether it has played to the end of a run that is over, or up to until. */
    finished: boolean;
    /** Where the run went off the air. No frame from there on is played. */
    until: number;
    /** Call seek to start it. @param {import("./replay.js").Replay} replay @param {import("./film.js").Engine} engine @param {Options} options */
    constructor(replay: import("./replay.js").Replay, engine: import("./film.js").Engine, options: Options);
    /** @returns {number} */
    get position(): number;
    get replay(): any;
    get running(): boolean;
    /** Whether the clock stands still, or runs on without the video, which is late. */
    get stalled(): boolean;
    /** How much of all tracks has arrived beyond the position. */
    get ahead(): number;
    /** @param {boolean} paused */
    set paused(paused: boolean);
    /** @param {import("./film.js").Engine} engine that replaces one that is closed */
    set engine(engine: import("./film.js").Engine);
    /** The renditions of a kind to choose from at the position, and the index of the one that plays. @param {"video" | "audio"} kind */
    choices(kind: "video" | "audio"): {
        list: any;
        now: any;
    };
    /** @param {number} time @param {boolean} [paused] @param {Handover | null} [handover] */
    seek(time: number, paused?: boolean, handover?: Handover | null): void;
    /** Does what is due. Call it about twenty times a second. */
    tick(): void;
    close(): void;
}

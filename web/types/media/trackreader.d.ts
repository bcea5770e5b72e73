import { Download } from "../abr/download.js";
export type RecordedFrame = {
    payload: Uint8Array;
    first: boolean;
    from: number;
    to: number;
};
export type FetchedGroup = {
    sequence: number;
    state: "open" | "done" | "missing";
    /**
     * that have not been taken
     */
    frames: RecordedFrame[];
    /**
     * frames that came before an earlier group was complete
     */
    unmeasured: RecordedFrame[];
    /**
     * the timestamp of its first frame; NaN: that has not come
     */
    from: number;
    /**
     * how much of its media has come
     */
    arrived: number;
    /**
     * how many of its frames have come, live or in a fetch
     */
    had: number;
    /**
     * how many frames that have come live the fetch has yet to bring again
     */
    repeated: number;
    quit: AbortController;
};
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
export declare class TrackReader {
    #private;
    track: import("./replay.js").RecordedTrack;
    /** By how much the timestamps in the frames are ahead of the timeline's; null: no frame has come. @type {number | null} */
    skew: number | null;
    /** How its frames arrive. */
    download: Download;
    /** Whether it begins no fetch for now. */
    held: boolean;
    /** What has arrived of the track live. @type {import("./recentgroups.js").RecentGroups | null} */
    recent: import("./recentgroups.js").RecentGroups | null;
    /** @param {import("./replay.js").Replay} replay @param {import("./replay.js").RecordedTrack} track @param {number} time
     * @param {Pick<typeof import("../chooser/clock.js").clock, "now" | "sleep">} clock
     * @param {(bytes: number) => void} came is called when there is something new */
    constructor(replay: import("./replay.js").Replay, track: import("./replay.js").RecordedTrack, time: number, clock: Pick<typeof import("../chooser/clock.js").clock, "now" | "sleep">, came: (bytes: number) => void);
    /** Whether the track has ended, and all of it was taken. */
    get done(): boolean;
    /** Whether all was taken that is recorded so far. */
    get drained(): boolean;
    /** The timestamp up to which frames have arrived without a gap; -Infinity: none waits. */
    get reach(): number;
    /** Whether a fetch is still bringing frames that have come live. It has to begin with the first of its group. */
    get repeats(): boolean;
    /** How long a group lasts on average. */
    get step(): any;
    /** The next frame; undefined: it is not there yet. It also starts the fetches that are due. */
    peek(): RecordedFrame | undefined;
    /** Removes the frame that peek has returned. */
    take(): void;
    /** The track has stopped: its open group may bring more, but nothing is due. */
    rest(): void;
    close(): void;
    /** Gives up a group that is still arriving when a later one is due. @param {number} time */
    catchUp(time: number): void;
}

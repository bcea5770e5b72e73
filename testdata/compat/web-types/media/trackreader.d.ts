/** @typedef {{ payload: Uint8Array, first: boolean, from: number, to: number }} RecordedFrame first: of its group; from, to: the
 *   timestamps of its first and last sample */
/** @typedef {{ sequence: number, frames: RecordedFrame[], state: "open" | "done" | "missing" }} FetchedGroup */
export class TrackReader {
    /** @param {import("./replay.js").Replay} replay @param {import("./replay.js").RecordedTrack} track @param {number} time
     * @param {Pick<typeof import("../chooser/clock.js").clock, "now" | "sleep">} clock
     * @param {(bytes: number) => void} came is called when there is something new */
    constructor(replay: import("./replay.js").Replay, track: import("./replay.js").RecordedTrack, time: number, clock: Pick<typeof import("../chooser/clock.js").clock, "now" | "sleep">, came: (bytes: number) => void);
    /** By how much the timestamps in the frames are ahead of the timeline's; null: no frame has come. @type {number | null} */
    skew: number | null;
    track: import("./replay.js").RecordedTrack;
    /** Whether the track has ended, and all of it was taken. */
    get done(): boolean;
    /** Whether all was taken that is recorded so far. */
    get drained(): boolean;
    /** How long a group lasts on average. */
    get step(): number;
    /** The next frame; undefined: it is not there yet. It also starts the fetches that are due. */
    peek(): RecordedFrame | undefined;
    /** Removes the frame that peek has returned. */
    take(): void;
    /** The track has stopped: its open group may bring more, but nothing is due. */
    rest(): void;
    close(): void;
    #private;
}
/**
 * first: of its group; from, to: the
 *  timestamps of its first and last sample
 */
export type RecordedFrame = {
    payload: Uint8Array;
    first: boolean;
    from: number;
    to: number;
};
export type FetchedGroup = {
    sequence: number;
    frames: RecordedFrame[];
    state: "open" | "done" | "missing";
};

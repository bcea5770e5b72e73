export type State = import("./state.js").State;
export type Snapshot = {
    state: State;
    /**
     * of the video
     */
    size: number[];
    seekable: [number, number] | null;
    /**
     * in the recording, in seconds; null = there is none
     */
    position: number | null;
    /**
     * seconds of media that have arrived beyond the position
     */
    ahead: number;
    /**
     * a recording plays while the broadcast is live
     */
    behindLive: boolean;
    /**
     * the recording has an end
     */
    complete: boolean;
    /**
     * the media at the position is still on its way
     */
    seeking: boolean;
    /**
     * the player is inside media-chrome
     */
    slotted?: boolean;
};
/** @typedef {import("./state.js").State} State */
/** @typedef {object} Snapshot
 * @property {State} state
 * @property {number[]} size of the video
 * @property {[number, number] | null} seekable
 * @property {number | null} position in the recording, in seconds; null = there is none
 * @property {number} ahead seconds of media that have arrived beyond the position
 * @property {boolean} behindLive a recording plays while the broadcast is live
 * @property {boolean} complete the recording has an end
 * @property {boolean} seeking the media at the position is still on its way
 * @property {boolean} [slotted] the player is inside media-chrome */
export declare class MediaState {
    #private;
    state: State;
    /** Seconds since media first came. */
    time: number;
    duration: number;
    /** Set when a seek begins; update clears it. */
    seeking: boolean;
    buffered: [number, number] | null;
    /** How far a live broadcast can be rewound: 0 or Infinity. NaN = it is not live, or not known yet. */
    targetLiveWindow: number;
    /** The time from which playback counts as live; NaN = it is not live, or not known yet. */
    liveEdgeStart: number;
    /** Whether media has come. */
    get played(): boolean;
    get streamType(): "live" | "on-demand";
    /** As a media element's: 0 = nothing, 2 = a still picture, 4 = playing. Inside media-chrome, which takes less than 3 for
     * loading, the end is 4 too. */
    get readyState(): 0 | 2 | 4;
    /** The code of a MediaError that comes closest to the state. */
    get errorCode(): 2 | 4;
    /** Another source begins to load. */
    reset(): void;
    /** Returns the types of the events that are due, in order. @param {number} now in milliseconds @param {Snapshot} snapshot */
    update(now: number, snapshot: Snapshot): any[];
}

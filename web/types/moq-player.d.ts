import { PlayerAttributes } from "./player/attributes.js";
export declare class MoqPlayer extends PlayerAttributes {
    #private;
    static observedAttributes: string[];
    constructor();
    connectedCallback(): void;
    /** Like a video element, the player plays on if it is back in a document by the end of the script that has removed it. */
    disconnectedCallback(): void;
    /** @param {string} name @param {string | null} before @param {string | null} now */
    attributeChangedCallback(name: string, before: string | null, now: string | null): void;
    /** The answer of POST /v1/tokens/viewer, in place of stream and token. */
    get descriptor(): import("./player/pass.js").Descriptor;
    set descriptor(value: import("./player/pass.js").Descriptor);
    /** A relay's URL for WebSockets, for pages that know more than the attribute websocket can say. */
    get webSocket(): (url: string) => string;
    set webSocket(value: (url: string) => string);
    /** What the player says. Set some or all, to translate them. @returns {import("./player/words.js").Words} */
    get words(): import("./player/words.js").Words;
    /** @param {Partial<import("./player/words.js").Words>} value */
    set words(value: Partial<import("./player/words.js").Words>);
    /** Resumes where it was paused or, without a recording, at the live edge. After the end it plays the recording from its start.
     * It does not wait for media: the event playing tells of that. */
    play(): Promise<void>;
    /** Leaves the recording, and plays the live broadcast. */
    seekToLive(): void;
    /** Stops receiving media. The player keeps its session and its seat. */
    pause(): void;
    /** Call it in answer to a click. @returns {Promise<PictureInPictureWindow>} */
    requestPictureInPicture(): Promise<PictureInPictureWindow>;
    /** Full screen on an iPhone, under the names that Safari's video element has. Elsewhere call requestFullscreen. */
    webkitEnterFullscreen(): void;
    webkitExitFullscreen(): void;
    get webkitSupportsFullscreen(): boolean;
    get webkitDisplayingFullscreen(): boolean;
    get webkitPresentationMode(): "fullscreen" | "inline" | "picture-in-picture";
    /** What the player is doing, or why it does not play. */
    get state(): import("./player/state.js").State;
    /** Why it cannot play until something is changed; null = nothing is wrong. */
    get error(): {
        state: import("./player/state.js").State;
        message: string;
        code: number;
    };
    get paused(): boolean;
    get ended(): boolean;
    /** Infinity, unless it plays a recording that has ended. */
    get duration(): number;
    /** Seconds from the start of the recording. Without one it counts from when the player began, and cannot be set. */
    get currentTime(): any;
    set currentTime(seconds: any);
    /** What is recorded: one range, or none. @returns {TimeRanges} */
    get seekable(): TimeRanges;
    /** What has arrived and is still to be played: one range, or none. @returns {TimeRanges} */
    get buffered(): TimeRanges;
    get seeking(): boolean;
    /** The ids of the recordings that the relay announces, the oldest first. @returns {string[]} */
    get runs(): string[];
    /** As a media element's: 0 = nothing, 2 = a still picture, 4 = playing. */
    get readyState(): 0 | 2 | 4;
    get streamType(): "live" | "on-demand";
    /** While it is live: Infinity if it can be rewound, else 0. Otherwise NaN. */
    get targetLiveWindow(): number;
    /** While it is live: the currentTime from which playback counts as live. Otherwise NaN. */
    get liveEdgeStart(): number;
    get videoWidth(): any;
    get videoHeight(): any;
    /** The renditions of the video, the best first. Set selectedIndex to choose one, or to -1 for adaptive bitrate. */
    get videoRenditions(): import("./player/tracklists.js").VideoRenditionList;
    /** The audio tracks. Set one's enabled to choose it. */
    get audioTracks(): import("./player/tracklists.js").AudioTrackList;
    /** The names of the audio tracks to choose from. @returns {string[]} */
    get audioTrackNames(): string[];
    /** The name of the audio track that plays; "" = none. @returns {string} */
    get audioTrack(): string;
    set audioTrack(name: string);
    /** The captions, as a media element lists them. Set a track's mode to "showing" to switch it on. @returns {TextTrackList} */
    get textTracks(): TextTrackList;
    /** The timestamp of the frame on screen, in seconds on the publisher's clock; without video, that of the audio.
     * null = there is none, or HLS plays. The event frame tells of each frame. @returns {number | null} */
    get mediaTime(): number | null;
    /** The timed events of the broadcast. The result sends "event" for each when its frame is shown, and "gap" where some
     * may be missing. @returns {import("./player/timed.js").TimedTrack} */
    timedEvents(): import("./player/timed.js").TimedTrack;
    /** A track of messages. The result sends "message" for each when its frame is shown, and "gap" where some may be missing.
     * @param {string} name @returns {import("./player/timed.js").TimedTrack} */
    dataTrack(name: string): import("./player/timed.js").TimedTrack;
    /** The relays to choose from, as the API lists them. */
    get relays(): any;
    /** What an engineer asks about: the latency (null: unknown), how far behind the newest frame it plays, frames shown, relay,
     * transport ("": none), bits a second. */
    get stats(): {
        latency: any;
        behind: any;
        frames: any;
        relay: any;
        transport: string;
        bitrate: any;
        playing: any;
        sound: any;
        quality: any;
        hidden: boolean;
    };
}

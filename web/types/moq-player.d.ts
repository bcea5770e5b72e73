export class MoqPlayer extends HTMLElement {
    static observedAttributes: string[];
    connectedCallback(): void;
    disconnectedCallback(): void;
    /** @param {string} name @param {string | null} before @param {string | null} now */
    attributeChangedCallback(name: string, before: string | null, now: string | null): void;
    set src(value: string);
    get src(): string;
    set also(value: string);
    get also(): string;
    set api(value: string);
    get api(): string;
    set stream(value: string);
    get stream(): string;
    set token(value: string);
    get token(): string;
    set certificate(value: string);
    get certificate(): string;
    set websocket(value: string);
    get websocket(): string;
    set run(value: string);
    get run(): string;
    set hls(value: string);
    get hls(): string;
    set poster(value: string);
    get poster(): string;
    set muted(value: boolean);
    get muted(): boolean;
    set descriptor(value: import("./player/pass.js").Descriptor);
    /** The answer of POST /v1/tokens/viewer, in place of stream and token. */
    get descriptor(): import("./player/pass.js").Descriptor;
    set volume(value: number);
    /** From 0 to 1. */
    get volume(): number;
    set buffer(value: number);
    /** Seconds of a live broadcast to buffer at least, up to 5: more latency, fewer interruptions. 0 = as little as the line allows. */
    get buffer(): number;
    /** @param {boolean | "none"} value */
    set controls(value: boolean | "none");
    /** Whether the player shows its own controls. @returns {boolean} */
    get controls(): boolean;
    set webSocket(value: (url: string) => string);
    /** A relay's URL for WebSockets, for pages that know more than the attribute websocket can say. */
    get webSocket(): (url: string) => string;
    /** @param {Partial<import("./player/words.js").Words>} value */
    set words(value: Partial<import("./player/words.js").Words>);
    /** What the player says. Set some or all, to translate them. @returns {import("./player/words.js").Words} */
    get words(): import("./player/words.js").Words;
    /** Resumes where it was paused or, without a recording, at the live edge. After the end it plays the recording from its start.
     * It does not wait for media: the event playing tells of that. */
    play(): Promise<void>;
    set currentTime(seconds: number);
    /** Seconds from the start of the recording. Without one it counts from when the player began, and cannot be set. */
    get currentTime(): number;
    /** Leaves the recording, and plays the live broadcast. */
    seekToLive(): void;
    /** Stops receiving media. The player keeps its session and its seat. */
    pause(): void;
    /** Call it in answer to a click. @returns {Promise<PictureInPictureWindow>} */
    requestPictureInPicture(): Promise<PictureInPictureWindow>;
    /** What the player is doing, or why it does not play. */
    get state(): import("./player/state.js").State;
    /** Why it cannot play until something is changed; null = nothing is wrong. */
    get error(): {
        state: import("./player/state.js").State;
        message: string;
    };
    get paused(): boolean;
    get ended(): boolean;
    /** Infinity, unless it plays a recording that has ended. */
    get duration(): number;
    /** What is recorded: one range, or none. @returns {TimeRanges} */
    get seekable(): TimeRanges;
    get seeking(): boolean;
    /** The ids of the recordings that the relay announces, the oldest first. @returns {string[]} */
    get runs(): string[];
    /** As a media element's: 0 = nothing, 2 = a still picture, 4 = playing. */
    get readyState(): 0 | 2 | 4;
    get streamType(): "live" | "on-demand";
    get videoWidth(): number;
    get videoHeight(): number;
    /** The names of the audio tracks to choose from. @returns {string[]} */
    get audioTrackNames(): string[];
    set audioTrack(name: string);
    /** The name of the audio track that plays; "" = none. @returns {string} */
    get audioTrack(): string;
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
    get relays(): import("./chooser/relays.js").Relay[];
    /** What an engineer asks about: the latency (null: unknown), how far behind the newest frame it plays, frames shown, relay,
     * transport ("": none), bits a second. */
    get stats(): {
        latency: number;
        behind: number;
        frames: number;
        relay: string;
        transport: string;
        bitrate: number;
        playing: boolean;
        sound: boolean;
        quality: number;
    };
    #private;
}

/** Whether a video element plays HLS. @param {Pick<HTMLVideoElement, "canPlayType">} video */
export declare const playsHLS: (video: Pick<HTMLVideoElement, "canPlayType">) => boolean;
/** Whether to give up on Media over QUIC. A relay that refuses the viewer, or is full, is no reason.
 * @param {{ decodes: boolean, state: import("./state.js").State, unreachable: number, rewound: boolean }} facts decodes: the browser
 *   has WebCodecs or Media Source Extensions; unreachable: for how many milliseconds no relay has answered; rewound: a recording
 *   plays, whose position HLS would lose */
export declare function needsHLS({ decodes, state, unreachable, rewound }: {
    decodes: boolean;
    state: import("./state.js").State;
    unreachable: number;
    rewound: boolean;
}): boolean;
export declare class NativeHLS {
    #private;
    /** @param {{ canvas: HTMLCanvasElement, video: HTMLVideoElement }} surfaces @param {string} url of a playlist
     * @param {() => void} changed */
    constructor({ canvas, video }: {
        canvas: HTMLCanvasElement;
        video: HTMLVideoElement;
    }, url: string, changed: () => void);
    /** @returns {import("./state.js").State} */
    get state(): import("./state.js").State;
    /** @returns {[number, number]} */
    get size(): [number, number];
    get frames(): any;
    get dropped(): any;
    get audible(): boolean;
    get currentTime(): any;
    get seeking(): any;
    get complete(): boolean;
    get behindLive(): boolean;
    /** @returns {[number, number] | null} */
    get seekable(): [number, number] | null;
    /** Seconds of media that have arrived beyond the position. */
    get ahead(): number;
    /** @param {number} volume */
    set volume(volume: number);
    /** @param {boolean} paused */
    set paused(paused: boolean);
    /** The browser loads what it needs. */
    prepare(): void;
    /** Returns whether it seeks. @param {number} seconds */
    seek(seconds: number): boolean;
    seekToLive(): boolean;
    close(): void;
}

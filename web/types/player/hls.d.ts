/** Whether to give up on Media over QUIC. A relay that refuses the viewer, or is full, is no reason.
 * @param {{ decodes: boolean, state: import("./state.js").State, unreachable: number, rewound: boolean }} facts decodes: the browser
 *   has WebCodecs or Media Source Extensions; unreachable: for how many milliseconds no relay has answered; rewound: a recording
 *   plays, whose position HLS would lose */
export function needsHLS({ decodes, state, unreachable, rewound }: {
    decodes: boolean;
    state: import("./state.js").State;
    unreachable: number;
    rewound: boolean;
}): boolean;
export function playsHLS(video: Pick<HTMLVideoElement, "canPlayType">): boolean;
export class NativeHLS {
    /** @param {{ canvas: HTMLCanvasElement, video: HTMLVideoElement }} surfaces @param {string} url of a playlist
     * @param {() => void} changed */
    constructor({ canvas, video }: {
        canvas: HTMLCanvasElement;
        video: HTMLVideoElement;
    }, url: string, changed: () => void);
    /** @param {boolean} paused */
    set paused(paused: boolean);
    /** @returns {import("./state.js").State} */
    get state(): import("./state.js").State;
    /** @returns {[number, number]} */
    get size(): [number, number];
    get frames(): number;
    get dropped(): number;
    get audible(): boolean;
    get currentTime(): number;
    get seeking(): boolean;
    get complete(): boolean;
    get behindLive(): boolean;
    /** @returns {[number, number] | null} */
    get seekable(): [number, number] | null;
    /** Seconds of media that have arrived beyond the position. */
    get ahead(): number;
    /** @param {number} volume */
    set volume(volume: number);
    /** The browser loads what it needs. */
    prepare(): void;
    /** Returns whether it seeks. @param {number} seconds */
    seek(seconds: number): boolean;
    seekToLive(): boolean;
    close(): void;
    #private;
}

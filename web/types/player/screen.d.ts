import { EmbeddedCaptions } from "../captions/embedded.js";
/** Whether the browser can decode what relays send. */
export declare const decodes: boolean;
export declare class Screen {
    #private;
    /** Pictures that were shown. */
    frames: number;
    /** Why the browser cannot play a kind; "" = it can. */
    failures: {
        video: string;
        audio: string;
    };
    captions: EmbeddedCaptions;
    /** Is called for each frame of video that has captions. */
    captioned: () => void;
    /** Is called for each frame that goes on screen, with its timestamp in milliseconds. */
    presented: (pts: number) => void;
    film: any;
    rewind: any;
    /** @param {{ canvas: HTMLCanvasElement, video: HTMLVideoElement }} surfaces @param {() => void} changed
     * @param {string} [run] the recording to play in place of the live broadcast */
    constructor({ canvas, video }: {
        canvas: HTMLCanvasElement;
        video: HTMLVideoElement;
    }, changed: () => void, run?: string);
    /** The qualities of what plays, the best first, and the index of the one that is on. */
    get qualities(): any;
    /** The same for its audio tracks. */
    get audioTracks(): any;
    /** Whether anything plays. */
    get flows(): any;
    /** How far playback has come, live or in a recording. @returns {import("./playhead.js").Progress} */
    get progress(): import("./playhead.js").Progress;
    /** The timestamp of the frame on screen or, without video, of the audio, in milliseconds; null: there is none. */
    get mediaTime(): number;
    /** Milliseconds from the source to the screen; null: unknown. */
    get latency(): number;
    get behind(): number;
    /** Frames that the device has failed to show. Another engine counts anew. */
    get dropped(): any;
    /** Milliseconds of video that are here and could be on the screen. */
    get overdue(): number;
    /** Bits a second. */
    get bitrate(): number;
    /** The size of the picture; zeros before the first. @returns {[number, number]} */
    get size(): [number, number];
    /** Whether the browser lets the page play sound. */
    get audible(): any;
    /** @param {number} volume 0 to 1 */
    set volume(volume: number);
    /** Whether the video element could play the video, which takes CMAF. It would get no frame during a live pause, or with
     * audio alone. */
    get fitsVideoElement(): boolean;
    /** Whether it plays on the canvas and through Web Audio. */
    get usesWebCodecs(): boolean;
    /** Whether the engine has paused the video element to wait for media. */
    get waiting(): boolean;
    useVideoElement(): void;
    useBestEngine(): void;
    close(): void;
}

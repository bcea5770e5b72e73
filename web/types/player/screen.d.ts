export class Screen {
    /** @param {{ canvas: HTMLCanvasElement, video: HTMLVideoElement }} surfaces @param {() => void} changed */
    constructor({ canvas, video }: {
        canvas: HTMLCanvasElement;
        video: HTMLVideoElement;
    }, changed: () => void);
    /** Pictures that were shown. */
    frames: number;
    /** Why the browser cannot play a kind; "" = it can. */
    failures: {
        video: string;
        audio: string;
    };
    film: Film;
    /** Milliseconds from the source to the screen; null: unknown. */
    get latency(): number;
    get behind(): number;
    /** Bits a second. */
    get bitrate(): number;
    /** The size of the picture; zeros before the first. @returns {[number, number]} */
    get size(): [number, number];
    /** Whether the browser lets the page play sound. */
    get audible(): boolean;
    /** @param {number} volume 0 to 1 */
    set volume(volume: number);
    /** Whether picture-in-picture is possible. It takes the video element, which plays only CMAF. */
    get floats(): boolean;
    /** Enters picture-in-picture. */
    float(): Promise<PictureInPictureWindow>;
    close(): void;
    #private;
}
import { Film } from "../media/film.js";

/** Whether the browser has what it takes. Over plain HTTP it has not. */
export declare const works: boolean;
export declare class Codecs {
    #private;
    /** Sound plays on without pictures. */
    needsVideo: boolean;
    /** @param {{ canvas: HTMLCanvasElement, shown: (pts: number) => void, sounds: (allowed: boolean) => void, failed: (err: Error) => void,
     *   captions?: import("../captions/embedded.js").EmbeddedCaptions }} screen */
    constructor({ canvas, shown, sounds, failed, captions }: {
        canvas: HTMLCanvasElement;
        shown: (pts: number) => void;
        sounds: (allowed: boolean) => void;
        failed: (err: Error) => void;
        captions?: import("../captions/embedded.js").EmbeddedCaptions;
    });
    /** Forgets what it has, and plays by a clock from now on; null: live. @param {import("./playback.js").PlaybackClock | null} clock */
    follow(clock: import("./playback.js").PlaybackClock | null): void;
    /** Whether it has reached the position of its clock, which waits for that after a seek. A hidden page draws nothing. */
    get settled(): boolean;
    /** Keeps the sound at the position. Call it when the clock starts or stops. */
    steer(): void;
    /** The timestamp that is on, in milliseconds; null: nothing is. Pictures keep to the sound, which cannot jump unheard. */
    get position(): any;
    /** How far behind the newest frame we play, in milliseconds. */
    get behind(): number;
    /** Frames that came in time and were not shown. */
    get dropped(): number;
    /** How much video is here and should have been shown, in milliseconds. */
    get overdue(): number;
    /** Whether the page may sound. */
    get audible(): any;
    /** @param {number} volume 0 to 1 */
    set volume(volume: number);
    /** @param {boolean} paused the last picture stays */
    set paused(paused: boolean);
    /** @param {number} buffer the least delay, in milliseconds @param {number} reserve a delay to build up gently */
    cushion(buffer: number, reserve: number): void;
    /** Pictures and sound come and go independently. @param {import("./catalog.js").Rendition[]} _renditions */
    expect(_renditions: import("./catalog.js").Rendition[]): boolean;
    /** @param {import("./catalog.js").Rendition} rendition */
    begin(rendition: import("./catalog.js").Rendition): Promise<void>;
    /** Takes a frame as it comes, to learn of the way. @param {import("./catalog.js").Rendition} rendition @param {Uint8Array} payload
     * @param {boolean} first @param {unknown} way the subscription that brought it */
    open(rendition: import("./catalog.js").Rendition, payload: Uint8Array, first: boolean, way: unknown): import("./samples.js").Sample[];
    /** Whether samples have to be shown by now. @param {import("./samples.js").Sample[]} samples */
    due([sample]: import("./samples.js").Sample[]): boolean;
    /** Takes frames in order. @param {import("./catalog.js").Rendition} rendition @param {import("./samples.js").Sample[]} samples */
    put(rendition: import("./catalog.js").Rendition, samples: import("./samples.js").Sample[]): void;
    /** No frame follows for now, so a seek has to show the last one. @param {import("./catalog.js").Rendition} rendition */
    rest(rendition: import("./catalog.js").Rendition): void;
    /** Whether a rendition that is to be replaced is still shown. @param {import("./catalog.js").Rendition} rendition */
    needs(rendition: import("./catalog.js").Rendition): any;
    /** Stops waiting for what a subscription brought. @param {unknown} way */
    forget(way: unknown): void;
    /** Another publisher. */
    restart(): void;
    close(): void;
}

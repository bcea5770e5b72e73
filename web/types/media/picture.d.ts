import { Backlog } from "./backlog.js";
export type Stream = {
    rendition: import("./catalog.js").Rendition;
    config: VideoDecoderConfig;
    backlog: Backlog;
    newest: number;
};
/** One quality of the picture, or what replaces it.
 * @typedef {{ rendition: import("./catalog.js").Rendition, config: VideoDecoderConfig, backlog: Backlog, newest: number }} Stream */
export declare class Picture {
    #private;
    /** @param {HTMLCanvasElement} canvas @param {() => number | null} position the timestamp that is on, in milliseconds
     * @param {(pts: number) => void} shown is told of each picture on the canvas
     * @param {(err: Error) => void} failed is told when no decoder takes the pictures
     * @param {(pts: number) => void} decoded is told now and then of one that is ready and was not late before */
    constructor(canvas: HTMLCanvasElement, position: () => number | null, shown: (pts: number) => void, failed: (err: Error) => void, decoded: (pts: number) => void);
    /** Prepares for a rendition. What is on goes on until that has caught up. @param {import("./catalog.js").Rendition} rendition */
    begin(rendition: import("./catalog.js").Rendition): Promise<void>;
    /** Forgets all pictures; the canvas keeps the last.
     * @param {boolean} exact those that lead from a key frame up to the position are not shown */
    clear(exact: boolean): void;
    /** Whether the picture that was sought is still to be shown. */
    get seeking(): boolean;
    /** Shows what it has, without waiting for a picture beyond the position. */
    endSeek(): void;
    /** Whether a rendition is what is shown. @param {import("./catalog.js").Rendition} rendition */
    plays(rendition: import("./catalog.js").Rendition): boolean;
    /** @param {import("./catalog.js").Rendition} rendition @param {import("./samples.js").Sample} sample */
    put(rendition: import("./catalog.js").Rendition, sample: import("./samples.js").Sample): void;
    close(): void;
}

/** Seconds by which an arrow key seeks. */
export declare const SKIP = 10;
export type Position = {
    start: number;
    end: number;
    time: number;
    /**
     * the end is that of a recording, not live
     */
    complete: boolean;
    /**
     * it does not show the live broadcast
     */
    rewound: boolean;
};
/** Where the player is, in seconds.
 * @typedef {object} Position
 * @property {number} start
 * @property {number} end
 * @property {number} time
 * @property {boolean} complete the end is that of a recording, not live
 * @property {boolean} rewound it does not show the live broadcast */
/** Formats seconds as 1:05 or 2:01:05. @param {number} seconds */
export declare function formatTime(seconds: number): string;
/** What is shown of a position, and what a screen reader says.
 * @param {Position} position @param {import("./words.js").Words} words @returns {{ shown: string, spoken: string }} */
export declare function describe({ start, end, time, complete, rewound }: Position, words: import("./words.js").Words): {
    shown: string;
    spoken: string;
};
export declare class SeekBar {
    #private;
    slider: HTMLInputElement;
    time: HTMLSpanElement;
    /** @param {(seconds: number) => void} seek @param {() => void} prepare is called when a seek is likely */
    constructor(seek: (seconds: number) => void, prepare: () => void);
    /** @param {Position | null} position null: the player cannot seek @param {import("./words.js").Words} words */
    show(position: Position | null, words: import("./words.js").Words): void;
}

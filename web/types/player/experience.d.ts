export type PlayState = "s" | "p" | "k" | "r" | "a" | "e" | "f" | "q" | "d";
export type Facts = {
    /**
     * why no frame is due; null = frames are
     */
    halt: PlayState | null;
    /**
     * nobody can see the player
     */
    hidden: boolean;
    /**
     * changes when other media is to be shown, which takes a moment as a seek does
     */
    source: string;
    /**
     * the player has given up video because the line is too narrow
     */
    starved: boolean;
    /**
     * changes whenever the viewer gets something new
     */
    progress: number;
    /**
     * how much media is there to be shown
     */
    buffer: number;
    /**
     * frames that the device has failed to show; it can start anew
     */
    dropped: number;
};
export type Report = {
    e: "ps" | "b" | "t";
    sta: PlayState;
    bg: boolean;
    bl: number;
    bsa: number;
    bsda: number;
    dfa: number;
    msd?: number;
};
/** Values of the key sta: starting, playing, seeking, rebuffering, paused, ended, fatal error, quit, preloading.
 * @typedef {"s" | "p" | "k" | "r" | "a" | "e" | "f" | "q" | "d"} PlayState */
/** @typedef {object} Facts
 * @property {PlayState | null} halt why no frame is due; null = frames are
 * @property {boolean} hidden nobody can see the player
 * @property {string} source changes when other media is to be shown, which takes a moment as a seek does
 * @property {boolean} starved the player has given up video because the line is too narrow
 * @property {number} progress changes whenever the viewer gets something new
 * @property {number} buffer how much media is there to be shown
 * @property {number} dropped frames that the device has failed to show; it can start anew */
/** @typedef {{ e: "ps" | "b" | "t", sta: PlayState, bg: boolean, bl: number, bsa: number, bsda: number, dfa: number, msd?: number }} Report */
export declare class Experience {
    #private;
    /** @param {(report: Report) => void} report */
    constructor(report: (report: Report) => void);
    /** Call it for each frame that is shown, and several times a second. @param {number} now @param {Facts} facts */
    update(now: number, facts: Facts): void;
}

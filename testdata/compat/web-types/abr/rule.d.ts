/** @typedef {import("./ladder.js").Step} Step */
/** @typedef {import("./arrivals.js").Arrivals} Arrivals */
/** @typedef {object} Facts
 * @property {Step[]} ladder not empty
 * @property {number[]} size of the player, see bestForSize
 * @property {number} bytes received since the last decision
 * @property {Arrivals} [video] of the step that was last decided on
 * @property {Arrivals} [trial] likewise
 * @property {Arrivals} [audio]
 * @property {boolean} audible whether audio alone is of any use to the viewer
 * @property {boolean} partial whether audio goes on when parts of the video are missing */
/** @typedef {object} Decision
 * @property {number} play index in the ladder; its length = audio alone
 * @property {number} trial index; -1 = none
 * @property {boolean} limited the line carries less than the player could show
 * @property {boolean} slow it does not even carry the lowest step */
export class AdaptiveBitrate {
    /** Call it about ten times a second. @param {number} now @param {Facts} facts @returns {Decision} */
    decide(now: number, facts: Facts): Decision;
    #private;
}
export type Step = import("./ladder.js").Step;
export type Arrivals = import("./arrivals.js").Arrivals;
export type Facts = {
    /**
     * not empty
     */
    ladder: Step[];
    /**
     * of the player, see bestForSize
     */
    size: number[];
    /**
     * received since the last decision
     */
    bytes: number;
    /**
     * of the step that was last decided on
     */
    video?: Arrivals;
    /**
     * likewise
     */
    trial?: Arrivals;
    audio?: Arrivals;
    /**
     * whether audio alone is of any use to the viewer
     */
    audible: boolean;
    /**
     * whether audio goes on when parts of the video are missing
     */
    partial: boolean;
};
export type Decision = {
    /**
     * index in the ladder; its length = audio alone
     */
    play: number;
    /**
     * index; -1 = none
     */
    trial: number;
    /**
     * the line carries less than the player could show
     */
    limited: boolean;
    /**
     * it does not even carry the lowest step
     */
    slow: boolean;
};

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
     * the index of the step that the viewer has chosen; -1 = none
     */
    fixed?: number;
    /**
     * the ladder is that of a recording
     */
    recorded?: boolean;
    /**
     * in that recording
     */
    position?: import("./keyframes.js").Position;
    /**
     * the publisher's own video, which is not in the ladder if the browser cannot decode it
     */
    original?: Step;
    /**
     * received since the last decision
     */
    bytes: number;
    /**
     * of the step that was last decided on
     */
    video?: Arrivals;
    /**
     * likewise, or of the check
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
     * is to be received in place of a trial, to find out whether the line is full
     */
    check?: Step;
    /**
     * the line carries less than the player could show
     */
    limited: boolean;
    /**
     * it does not even carry the lowest step
     */
    slow: boolean;
    /**
     * the step that has played is late because of its transcoder, and the line carries the source
     */
    lagging?: boolean;
};
/** @typedef {import("./ladder.js").Step} Step */
/** @typedef {import("./arrivals.js").Arrivals} Arrivals */
/** @typedef {object} Facts
 * @property {Step[]} ladder not empty
 * @property {number[]} size of the player, see bestForSize
 * @property {number} [fixed] the index of the step that the viewer has chosen; -1 = none
 * @property {boolean} [recorded] the ladder is that of a recording
 * @property {import("./keyframes.js").Position} [position] in that recording
 * @property {Step} [original] the publisher's own video, which is not in the ladder if the browser cannot decode it
 * @property {number} bytes received since the last decision
 * @property {Arrivals} [video] of the step that was last decided on
 * @property {Arrivals} [trial] likewise, or of the check
 * @property {Arrivals} [audio]
 * @property {boolean} audible whether audio alone is of any use to the viewer
 * @property {boolean} partial whether audio goes on when parts of the video are missing */
/** @typedef {object} Decision
 * @property {number} play index in the ladder; its length = audio alone
 * @property {number} trial index; -1 = none
 * @property {Step} [check] is to be received in place of a trial, to find out whether the line is full
 * @property {boolean} limited the line carries less than the player could show
 * @property {boolean} slow it does not even carry the lowest step
 * @property {boolean} [lagging] the step that has played is late because of its transcoder, and the line carries the source */
export declare class AdaptiveBitrate {
    #private;
    /** Call it at least ten times a second. @param {number} now @param {Facts} facts @returns {Decision} */
    decide(now: number, facts: Facts): Decision;
    /** Whether the line is known to carry no step of a ladder. @param {Step[]} ladder */
    excludes(ladder: Step[]): boolean;
}

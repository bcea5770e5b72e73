export type Pipeline = import("./pipeline.js").Pipeline;
export type Facts = import("./experience.js").Facts;
export type State = import("./state.js").State;
/** @typedef {import("./pipeline.js").Pipeline} Pipeline */
/** @typedef {import("./experience.js").Facts} Facts */
/** @typedef {import("./state.js").State} State */
export declare class Reporter {
    #private;
    /** @param {Pipeline} pipeline @param {() => import("./cmcd.js").Target | null} target null = there is nobody to tell, for now */
    constructor(pipeline: Pipeline, target: () => import("./cmcd.js").Target | null);
    /** Call it for each frame that is shown, and several times a second. @param {State} [state] the player's, if it is new */
    update(state?: State): void;
    /** Ends the session. The next update begins another. */
    quit(): void;
    close(): void;
}

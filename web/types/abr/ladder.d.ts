export type Step = {
    name: string;
    width: number;
    height: number;
    bitrate?: number;
    broadcast?: string;
    track?: string;
};
/** Whether a step's track is in another broadcast, as a transcoder's is. @param {Step} step */
export declare function isRemote({ broadcast, track }: Step): boolean;
/** Whether a step takes no more of a line than another, which may be of another ladder. @param {Step} step @param {Step} limit */
export declare function within(step: Step, limit: Step): boolean;
/** Sorts the best first. @param {Step} a @param {Step} b */
export declare function bestFirst(a: Step, b: Step): number;
/** The index of the best step that is not needlessly large for a player.
 * @param {(Step & { rotation?: number })[]} ladder @param {number[]} size width and height in device pixels; zeros = unknown */
export declare function bestForSize(ladder: (Step & {
    rotation?: number;
})[], size: number[]): number;
/** A step's bitrate: the catalog's, else the measured one, else a guess from another step's.
 * @param {Step} step @param {Step[]} ladder @param {Map<string, number>} measured by name */
export declare function bitrateOf(step: Step, ladder: Step[], measured: Map<string, number>): number;

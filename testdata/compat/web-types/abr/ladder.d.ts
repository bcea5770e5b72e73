/** Sorts the best first. @param {Step} a @param {Step} b */
export function bestFirst(a: Step, b: Step): number;
/** The index of the best step that is not needlessly large for a player.
 * @param {(Step & { rotation?: number })[]} ladder @param {number[]} size width and height in device pixels; zeros = unknown */
export function bestForSize(ladder: (Step & {
    rotation?: number;
})[], size: number[]): number;
/** A step's bitrate: the catalog's, else the measured one, else a guess from another step's.
 * @param {Step} step @param {Step[]} ladder @param {Map<string, number>} measured by name */
export function bitrateOf(step: Step, ladder: Step[], measured: Map<string, number>): number;
/**
 * Sizes and bitrate are 0 where the catalog does not tell.
 */
export type Step = {
    name: string;
    width: number;
    height: number;
    bitrate?: number;
};

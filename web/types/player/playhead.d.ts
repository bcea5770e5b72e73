/** How often beat is called. */
export declare const BEAT = 20;
export type Progress = {
    position: number | null;
    limit: number;
    video: boolean;
};
/** position: what the engine plays, null = nothing; limit: how far media has arrived; video: frames are expected.
 * @typedef {{ position: number | null, limit: number, video: boolean }} Progress */
export declare class Playhead {
    #private;
    /** @param {number} pts of a frame that has gone on screen @param {number | null} position */
    shown(pts: number, position: number | null): void;
    /** @param {Progress} progress */
    beat({ position }: Progress): void;
    /** null: the viewer has seen and heard nothing yet, or nothing plays. @param {Progress} progress */
    time({ position, limit, video }: Progress): number;
}

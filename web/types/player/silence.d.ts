export type Player = import("./mediasession.js").Player;
/** @typedef {import("./mediasession.js").Player} Player */
export declare class Silence {
    #private;
    /** The system pauses the element for a phone call or another app's music, and may resume it. The player follows. */
    constructor();
    /** @param {Player} player @param {boolean} paused */
    play(player: Player, paused: boolean): void;
    stop(): void;
}

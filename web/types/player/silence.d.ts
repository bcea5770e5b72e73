/** @typedef {import("./mediasession.js").Player} Player */
export class Silence {
    /** @param {Player} player @param {boolean} paused */
    play(player: Player, paused: boolean): void;
    stop(): void;
    #private;
}
export type Player = import("./mediasession.js").Player;

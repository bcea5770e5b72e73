export type Player = Pick<HTMLVideoElement, "play" | "pause" | "paused" | "currentTime" | "duration" | "seekable" | "title" | "poster">;
export type Status = {
    state: import("./state.js").State;
    /**
     * the broadcast has audio, and nothing mutes it
     */
    audible: boolean;
    /**
     * it plays through Web Audio, and not through a media element
     */
    webAudio: boolean;
};
export type Anchor = {
    play(player: Player, paused: boolean): void;
    stop(): void;
};
export declare class SharedMediaSession {
    #private;
    /** @param {MediaSession} session @param {Anchor | null} anchor */
    constructor(session: MediaSession, anchor: Anchor | null);
    /** A player keeps the session through pauses and stalls, and loses it when it is muted or over. @param {Player} player @param {Status} status */
    update(player: Player, { state, audible, webAudio }: Status): void;
    /** @param {Player} player */
    release(player: Player): void;
}

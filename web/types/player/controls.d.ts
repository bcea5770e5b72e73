export type Actions = {
    togglePlay: () => void;
    toggleSound: () => void;
    toggleFullScreen: () => void;
    toggleFloating: () => void;
    seek: (seconds: number) => void;
    prepareSeek: () => void;
    seekToLive: () => void;
    setVolume: (volume: number) => void;
    /**
     * -1 = automatic
     */
    chooseQuality: (index: number) => void;
    chooseAudio: (index: number) => void;
    /**
     * -1 = off
     */
    chooseCaptions: (index: number) => void;
};
export type View = {
    state: import("./state.js").State;
    /**
     * the state in words
     */
    text: string;
    words: import("./words.js").Words;
    controls: boolean;
    /**
     * its URL; "" = none now
     */
    poster: string;
    /**
     * null: it cannot seek
     */
    position: import("./seekbar.js").Position | null;
    /**
     * it can go back to the live broadcast
     */
    behindLive: boolean;
    /**
     * nothing is live, and the last show can be played
     */
    offered: boolean;
    /**
     * a recording is on screen
     */
    recorded: boolean;
    /**
     * the broadcast has come on the air meanwhile
     */
    missesLive: boolean;
    audible: boolean;
    /**
     * the browser wants a click before it plays sound
     */
    blocked: boolean;
    /**
     * why the audio cannot be played; "" = it can
     */
    silent: string;
    volume: number;
    qualities: string[];
    /**
     * that was chosen; -1 = automatic
     */
    quality: number;
    audioTracks: string[];
    audioTrack: number;
    captions: string[];
    /**
     * -1 = off
     */
    caption: number;
    /**
     * the line does not carry the video
     */
    slow: boolean;
    /**
     * the video is left out
     */
    audioOnly: boolean;
    /**
     * a pause has just ended at the live edge, although there is a recording
     */
    resumedLive: boolean;
    /**
     * picture-in-picture is possible
     */
    floats: boolean;
    canFullScreen: boolean;
    /**
     * it fills the screen now
     */
    fullScreen: boolean;
    facts: string;
};
export declare class Controls {
    #private;
    canvas: HTMLCanvasElement;
    video: HTMLVideoElement;
    /** @param {HTMLElement} host @param {Actions} actions */
    constructor(host: HTMLElement, actions: Actions);
    /** @param {View} view */
    show(view: View): void;
}

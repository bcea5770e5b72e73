export type Video = HTMLVideoElement & {
    webkitEnterFullscreen?: () => void;
    webkitExitFullscreen?: () => void;
    webkitDisplayingFullscreen?: boolean;
};
/** A video element with WebKit's own API for full screen.
 * @typedef {HTMLVideoElement & { webkitEnterFullscreen?: () => void, webkitExitFullscreen?: () => void, webkitDisplayingFullscreen?: boolean }} Video */
export declare class Presentation {
    #private;
    /** @param {HTMLElement} host @param {Video} video in its shadow root
     * @param {{ pipeline: () => import("./pipeline.js").Pipeline | null, setPaused: (paused: boolean) => void }} player */
    constructor(host: HTMLElement, video: Video, { pipeline, setPaused }: {
        pipeline: () => import("./pipeline.js").Pipeline | null;
        setPaused: (paused: boolean) => void;
    });
    get floating(): boolean;
    /** Whether the video element alone fills the screen, as on an iPhone. */
    get videoFullScreen(): boolean;
    /** Whether the browser shows the video element outside the page, with its own controls. */
    get native(): boolean;
    get fullScreen(): any;
    get canFloat(): boolean;
    get canVideoFullScreen(): boolean;
    get canFullScreen(): boolean;
    /** Enters picture-in-picture. */
    float(): Promise<any>;
    /** If the browser refuses because the video came too long after the click, the player stays on the video element, so that the
     * next click works at once. */
    enterVideoFullScreen(): Promise<void>;
    exitVideoFullScreen(): void;
    toggleFloating(): Promise<void>;
    toggleFullScreen(): Promise<void>;
    /** Takes the video back into the page. */
    exitNative(): void;
}

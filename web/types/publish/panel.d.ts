export type Actions = {
    preview: () => void;
    publish: (source: import("./source.js").Kind) => void;
    toggleMute: () => void;
    stop: () => void;
    choose: (kind: "camera" | "microphone", id: string) => void;
    face: (facing: string) => void;
};
export declare class Panel {
    #private;
    video: HTMLVideoElement;
    /** @param {HTMLElement} host @param {Actions} actions */
    constructor(host: HTMLElement, actions: Actions);
    /** @param {string} text */
    say(text: string): void;
    /** Disables the buttons, and says why. @param {string} reason */
    disable(reason: string): void;
    /** @param {boolean} muted */
    set muted(muted: boolean);
    /** @param {"idle" | "preview" | "live"} mode @param {MediaStream | null} stream
     * @param {{ camera?: boolean, link?: string }} [about] camera: the stream is no screen; link: for viewers */
    show(mode: "idle" | "preview" | "live", stream: MediaStream | null, { camera, link }?: {
        camera?: boolean;
        link?: string;
    }): void;
    /** Lists the devices. Browsers name them only once the page may use one. @param {MediaDeviceInfo[]} devices */
    offer(devices: MediaDeviceInfo[]): void;
}

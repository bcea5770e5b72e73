export type Kind = "camera" | "screen";
/** What this page lacks to publish; "" = nothing. */
export declare function missing(): "" | "Browsers give the camera only to pages over HTTPS. Open this page over HTTPS to publish." | "This browser cannot encode pictures and sound (WebCodecs). Use a recent Chrome, Edge, Firefox or Safari." | "This browser gives pages no camera.";
/** What to publish: pictures, and sound where there is some. Throws an error for people to read. Call release when it is done with.
 * @param {Kind} kind @param {number} height of the camera's picture, which may have another
 * @param {{ camera?: string, microphone?: string, facing?: string }} [choice] ids of devices; facing: "user" or "environment"
 * @returns {Promise<MediaStream>} */
export declare function open(kind: Kind, height: number, { camera, microphone, facing }?: {
    camera?: string;
    microphone?: string;
    facing?: string;
}): Promise<MediaStream>;
/** Stops capturing. @param {MediaStream | null | undefined} stream */
export declare function release(stream: MediaStream | null | undefined): void;

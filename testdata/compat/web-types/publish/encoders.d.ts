/** Whether the browser has what it takes. Over plain HTTP it has not. */
export const works: boolean;
/** @typedef {import("./packager.js").Chunk} Chunk */
/** @typedef {{ begin: (format: import("./mp4.js").Format) => void, put: (chunk: Chunk) => void, failed: (err: Error) => void }} Out */
export class Pictures {
    /** @param {Out} out */
    constructor(out: Out);
    /** Those that were left out because the encoder was behind. */
    dropped: number;
    encoded: number;
    /** Takes a picture over. @param {VideoFrame} frame with a timestamp of our time */
    put(frame: VideoFrame): void;
    close(): void;
    #private;
}
export class Sound {
    /** @param {number} rate of the source, samples a second @param {Out} out */
    constructor(rate: number, out: Out);
    /** @param {{ time: number, samples: Float32Array<ArrayBuffer> }} block from microphone.js */
    put({ time, samples }: {
        time: number;
        samples: Float32Array<ArrayBuffer>;
    }): void;
    close(): void;
    #private;
}
export type Chunk = import("./packager.js").Chunk;
export type Out = {
    begin: (format: import("./mp4.js").Format) => void;
    put: (chunk: Chunk) => void;
    failed: (err: Error) => void;
};

/** Whether the browser has what it takes. Over plain HTTP it has not. */
export declare const works: boolean;
export type Chunk = import("./packager.js").Chunk;
export type Out = {
    begin: (format: import("./mp4.js").Format) => void;
    put: (chunk: Chunk) => void;
    failed: (err: Error) => void;
};
/** @typedef {import("./packager.js").Chunk} Chunk */
/** @typedef {{ begin: (format: import("./mp4.js").Format) => void, put: (chunk: Chunk) => void, failed: (err: Error) => void }} Out */
export declare class Pictures {
    #private;
    /** Those that were left out because the encoder was behind. */
    dropped: number;
    encoded: number;
    /** @param {Out} out */
    constructor(out: Out);
    /** Takes a picture over. @param {VideoFrame} frame with a timestamp of our time */
    put(frame: VideoFrame): void;
    close(): void;
}
export declare class Sound {
    #private;
    /** @param {number} rate of the source, samples a second @param {Out} out */
    constructor(rate: number, out: Out);
    /** @param {{ time: number, samples: Float32Array<ArrayBuffer> }} block from microphone.js */
    put({ time, samples }: {
        time: number;
        samples: Float32Array<ArrayBuffer>;
    }): void;
    close(): void;
}

/** The peak of some samples on a meter's scale, from 0 to 1. @param {Float32Array} samples */
export declare function levelOf(samples: Float32Array): number;
/** Reports the level of a stream's audio until the function that it returns is called.
 * @param {MediaStream} stream @param {(level: number) => void} report @returns {() => void} */
export declare function followLevel(stream: MediaStream, report: (level: number) => void): () => void;

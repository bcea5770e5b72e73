export type Bytes = Uint8Array | number[];
export type Format = {
    kind: "video" | "audio";
    /**
     * as browsers name it
     */
    codec: string;
    /**
     * units of time in a second
     */
    timescale: number;
    /**
     * avcC, for pictures
     */
    description?: Uint8Array;
    /**
     * of pictures, likewise
     */
    width?: number;
    height?: number;
    framerate?: number;
    /**
     * that the encoder aims at
     */
    bitrate?: number;
    /**
     * of sound, likewise
     */
    sampleRate?: number;
    channels?: number;
};
export type Sample = {
    duration: number;
    key: boolean;
    data: Uint8Array;
};
/** ftyp and moov. @param {Format} format */
export declare function head(format: Format): Uint8Array<ArrayBuffer>;
/** moof and mdat. @param {number} sequence @param {number} time of the first sample, in units of the track's timescale @param {Sample[]} samples */
export declare function fragment(sequence: number, time: number, samples: Sample[]): Uint8Array<ArrayBuffer>;

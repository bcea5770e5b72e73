export declare class SoundDecoder {
    #private;
    /** @param {MessagePort} speaker takes what is decoded
     * @param {(pts: number) => void} ready is told of sound that is decoded, in milliseconds: a decoder keeps some back */
    constructor(speaker: MessagePort, ready: (pts: number) => void);
    /** @param {AudioDecoderConfig} config */
    begin(config: AudioDecoderConfig): void;
    /** Another publisher: what waits belongs to the one before. */
    clear(): void;
    /** @param {import("./samples.js").Sample} sample */
    put(sample: import("./samples.js").Sample): void;
    /** Tells which timestamp belongs to now. @param {number} position in milliseconds */
    follow(position: number): void;
    close(): void;
}

export declare class Sound {
    #private;
    /** @param {(allowed: boolean) => void} changed is told when the page may sound, and when it may not any more
     * @param {(pts: number) => void} ready is told of sound that is decoded, in milliseconds: a decoder keeps some back */
    constructor(changed: (allowed: boolean) => void, ready: (pts: number) => void);
    /** Whether the page may sound. */
    get allowed(): boolean;
    /** @param {number} volume 0 to 1 */
    set volume(volume: number);
    /** @param {import("./catalog.js").Rendition} rendition */
    begin({ codec, description, sampleRate, channels }: import("./catalog.js").Rendition): Promise<void>;
    /** Another publisher: what waits belongs to the one before. */
    clear(): void;
    /** @param {import("./samples.js").Sample} sample */
    put(sample: import("./samples.js").Sample): void;
    /** Tells which timestamp belongs to now. @param {number} position in milliseconds
     * @param {boolean} [held] time stands still there: what waits is kept, and nothing sounds */
    follow(position: number, held?: boolean): void;
    /** The timestamp that is heard now, in milliseconds; null: none is. */
    get position(): number;
    close(): void;
}

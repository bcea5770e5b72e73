export type Track = {
    buffer: SourceBuffer;
    queue: (BufferSource | string)[];
    codec: string;
    init?: BufferSource;
    stale?: boolean;
    waits?: boolean;
    ignored?: number;
    emptying?: boolean;
};
/** Whether the browser has what it takes. */
export declare const works: boolean;
/** Whether Media Source Extensions take a rendition. @param {import("./catalog.js").Rendition} rendition */
export declare const playable: (rendition: import("./catalog.js").Rendition) => any;
export declare class Buffers {
    #private;
    /** An element plays only where all its SourceBuffers have data, so a hidden page needs pictures too. */
    needsVideo: boolean;
    /** Whether it has paused the element itself, because the clock stands or media is missing. */
    waiting: boolean;
    /** @param {{ video: HTMLVideoElement, shown: (pts: number) => void, failed: (err: Error) => void,
     *   captions?: import("../captions/embedded.js").EmbeddedCaptions }} screen */
    constructor({ video, shown, failed, captions }: {
        video: HTMLVideoElement;
        shown: (pts: number) => void;
        failed: (err: Error) => void;
        captions?: import("../captions/embedded.js").EmbeddedCaptions;
    });
    /** Prepares for what is to play together. Returns whether everything has to begin again: a source that plays takes no further
     * SourceBuffer, and stalls on one that gets no data. @param {import("./catalog.js").Rendition[]} renditions */
    expect(renditions: import("./catalog.js").Rendition[]): boolean;
    /** @param {boolean} paused the last picture stays */
    set paused(paused: boolean);
    /** @param {number} buffer the least delay, in milliseconds @param {number} reserve a delay to build up gently */
    cushion(buffer: number, reserve: number): void;
    get position(): number;
    get behind(): number;
    /** Frames that the element had and did not show. It does not count those that a seek passes over. */
    get dropped(): any;
    /** How much the element could play from its position, in milliseconds. */
    get overdue(): number;
    get audible(): boolean;
    /** @param {number} volume */
    set volume(volume: number);
    /** @param {import("./catalog.js").Rendition} rendition */
    begin(rendition: import("./catalog.js").Rendition): Promise<void>;
    open(_rendition: any, payload: any, first: any): {
        payload: any;
        first: any;
    };
    /** Another rendition writes over the one before. */
    needs(): boolean;
    /** A track without frames is taken out by expect. */
    rest(): void;
    /** The distance to the newest frame is fixed here. */
    forget(): void;
    /** What comes late is no harm here: it leaves a gap that is jumped over. */
    due(): boolean;
    /** @param {import("./catalog.js").Rendition} rendition
     * @param {{ payload: Uint8Array, first: boolean }} fragment first: of its group, where decoding can begin */
    put(rendition: import("./catalog.js").Rendition, { payload, first }: {
        payload: Uint8Array;
        first: boolean;
    }): void;
    /** Forgets what it has, and plays by a clock from now on; null: live. @param {import("./playback.js").PlaybackClock | null} clock */
    follow(clock: import("./playback.js").PlaybackClock | null): void;
    /** Whether it has reached the position of its clock, which waits for that after a seek. */
    get settled(): boolean;
    /** Keeps the element at the position. Call it when the clock starts or stops. */
    steer(): any;
    /** Another publisher, whose times begin anew. */
    restart(): void;
    close(): void;
}

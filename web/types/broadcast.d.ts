import { Reader } from "./bytes.js";
/** Tells those who wait that something has changed. */
export declare class Bell {
    #private;
    /** Resolves at the next change. */
    next: Promise<void>;
    constructor();
    ring(): void;
}
export declare class Broadcast {
    #private;
    name: string;
    /** By which relays know the publisher, whichever way it comes. */
    hop: number;
    /** @param {string} name relative to the path of the session's URL */
    constructor(name: string);
    /** Adds a track. @param {string} name
     * @param {{ timescale?: number, priority?: number, maxAge?: number, maxBytes?: number }} [info] timescale: units of
     *   timestamps in a second; priority: 0 to 255, higher is more urgent; maxAge: for how long the page and relays keep a
     *   group, in milliseconds; maxBytes: how much the page keeps at most, but always the two newest groups */
    track(name: string, { timescale, priority, maxAge, maxBytes }?: {
        timescale?: number;
        priority?: number;
        maxAge?: number;
        maxBytes?: number;
    }): TrackWriter;
    /** Ends all tracks and withdraws the broadcast. Resolves when its relays know, or do not listen. */
    close(): Promise<void>;
    /** Ends all tracks, and resolves with true when a relay has been connected for a second without asking for any.
     * @param {() => boolean} connected @param {number} timeout after which it resolves with false, in milliseconds */
    drain(connected: () => boolean, timeout: number): Promise<boolean>;
    /** Resolves at the next request over a transport. A relay sends its first when it has accepted the session.
     * @param {object} transport @returns {Promise<void>} */
    asked(transport: object): Promise<void>;
    /** For a session: answers what its relay asks. @param {number} type of the stream @param {Reader} reader
     * @param {WritableStream<Uint8Array>} writable @param {Pick<WebTransport, "createUnidirectionalStream">} transport */
    serve(type: number, reader: Reader, writable: WritableStream<Uint8Array>, transport: Pick<WebTransport, "createUnidirectionalStream">): Promise<void>;
}
/** A track that is published. Groups are written in order. */
export declare class TrackWriter {
    #private;
    info: {
        timescale: number;
        priority: number;
        maxAge: number;
    };
    /** Those that relays can still ask for, the oldest first. @type {GroupWriter[]} */
    groups: GroupWriter[];
    over: boolean;
    /** Rings with each group, frame and end. */
    bell: Bell;
    /** @param {{ timescale: number, priority: number, maxAge: number }} info @param {number} [maxBytes] of the groups that it keeps */
    constructor(info: {
        timescale: number;
        priority: number;
        maxAge: number;
    }, maxBytes?: number);
    /** Publishes a message, as a group of its own. It throws if the track is closed, or the message cannot be sent.
     * @param {string | ArrayBuffer | ArrayBufferView} payload up to 32 MiB that nobody changes any more; text is sent as
     *   UTF-8
     * @param {number} [timestamp] in whole units of the timescale; by default the time since 1970 */
    write(payload: string | ArrayBuffer | ArrayBufferView, timestamp?: number): void;
    /** Ends the group before, and begins another. @param {number} [sequence] higher than those before, and below 2^53
     * @param {{ skip?: boolean }} [options] skip: declares the numbers since the group before unused, so that nobody waits for them */
    group(sequence?: number, { skip }?: {
        skip?: boolean;
    }): GroupWriter;
    /** The sequence of the next group. */
    get next(): number;
    /** No group follows. @param {unknown} [failure] what later writes throw */
    close(failure?: unknown): void;
}
/** A run of frames. */
export declare class GroupWriter {
    #private;
    sequence: number;
    frames: import("./moq.js").Frame[];
    over: boolean;
    /** The group that came next. */
    after: GroupWriter | null;
    /** How many numbers directly below its own are declared unused. */
    unused: number;
    /** Its number, less all unused ones below. */
    rank: number;
    /** @param {number} sequence @param {Bell} bell of its track */
    constructor(sequence: number, bell: Bell);
    /** @param {number} timestamp in units of the track's timescale @param {Uint8Array} payload that nobody changes any more */
    write(timestamp: number, payload: Uint8Array): void;
    /** No frame follows. */
    close(): void;
    /** Writes all frames as they come. @param {WritableStreamDefaultWriter<Uint8Array>} writer
     * @param {AbortSignal} [signal] ends it early */
    copy(writer: WritableStreamDefaultWriter<Uint8Array>, signal?: AbortSignal): Promise<void>;
}

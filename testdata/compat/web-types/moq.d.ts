/** Opens a session.
 * @param {string} url of the relay: https for WebTransport, ws or wss for a WebSocket
 * @param {{ hashes?: string[], webSocket?: string, delay?: number, publish?: import("./broadcast.js").Broadcast }} [options] hashes: SHA-256 of the
 *   certificates to trust with WebTransport, in hex; none leaves it to the browser. webSocket: URL
 *   to try, too, once WebTransport has failed or delay milliseconds have passed; the first wins. By default
 *   it is the same place by wss, and for certificates that only their hash vouches for also by ws, if the relay is on
 *   this machine or the page itself came by http; "" = none. publish: makes it a session that publishes
 * @returns {Promise<Session>} */
export function connect(url: string, options?: {
    hashes?: string[];
    webSocket?: string;
    delay?: number;
    publish?: import("./broadcast.js").Broadcast;
}): Promise<Session>;
/** Opens a session on a transport that is there already, such as the chooser's.
 * @param {WebTransport | Connection} transport that speaks moq-lite-05
 * @param {{ publish?: import("./broadcast.js").Broadcast }} [options] see connect @returns {Promise<Session>} */
export function join(transport: WebTransport | Connection, options?: {
    publish?: import("./broadcast.js").Broadcast;
}): Promise<Session>;
/** One frame; its timestamp is in units of the track's timescale.
 * @typedef {{ timestamp: number, payload: Uint8Array }} Frame */
/** A run of frames: read it once with `for await`, which throws where the relay gave it up, or where the page
 * has fallen behind by more than the subscription's maxAge. */
export class Group {
    /** @param {Reader} reader @param {number} sequence @param {() => void} [finish] ends the request that has fetched it */
    constructor(reader: Reader, sequence: number, finish?: () => void);
    /** Whether the page was too slow for it: what was not read yet is lost. */
    late: boolean;
    /** Whether it has been read, closed or given up. */
    over: boolean;
    /** The timestamp of the frame that has arrived in part; null = none. @type {number | null} */
    arriving: number | null;
    sequence: number;
    /** Bytes that were read so far, including those of that frame. */
    get received(): number;
    /** Takes no more of it. */
    close(): void;
    /** For the track: another came that is newer. @param {number} due when this one is too old */
    outdate(due: number): void;
    /** For the track: gives it up if it is too old. @param {number} now */
    expired(now: number): boolean;
    /** @returns {AsyncGenerator<Frame>} */
    [Symbol.asyncIterator](): AsyncGenerator<Frame>;
    #private;
}
/** A subscription: read its groups, in the order in which they come, with `for await`. A page that falls behind
 * by more than maxAge goes on with the newest. To leave the loop is to unsubscribe. */
export class Track {
    /** @param {number} timescale @param {() => void} stop unsubscribes
     * @param {number} [maxAge] for how long a group is worth reading once a newer one has come, in milliseconds */
    constructor(timescale: number, stop: () => void, maxAge?: number);
    /** Groups let go because the page did not take them in time. */
    dropped: number;
    /** Units of timestamps in a second. */
    timescale: number;
    /** Unsubscribes. */
    close(): void;
    /** For the session: a group has come. @param {Group} group */
    push(group: Group): void;
    /** For the session: no other will come. */
    end(): void;
    /** @returns {AsyncGenerator<Group>} */
    [Symbol.asyncIterator](): AsyncGenerator<Group>;
    #private;
}
/** A session with a relay, made by connect. */
export class Session {
    /** @param {WebTransport | Connection} transport
     * @param {{ publish?: import("./broadcast.js").Broadcast }} [options] publish: what the relay may ask for; such a session
     *   does not watch */
    constructor(transport: WebTransport | Connection, { publish }?: {
        publish?: import("./broadcast.js").Broadcast;
    });
    /** "WebTransport" or "WebSocket". */
    kind: string;
    /** Resolves with { closeCode, reason } when a side ended the session, rejects when it broke. */
    closed: Promise<any> | Promise<WebTransportCloseInfo>;
    /** Resolves when the relay is about to leave: with the URL to go to, "" for the same.
     * @type {Promise<string>} */
    goingAway: Promise<string>;
    /** Ends the session. */
    close(): void;
    /** For join: says who we are. */
    setup(): Promise<void>;
    /** Follows what is announced below prefix: each name, without the prefix, with whether it
     * is there. One that comes again while it is there has another way or publisher. To leave the
     * loop is to follow no longer.
     * @param {string} prefix
     * @param {{ publishers?: boolean }} [options] publishers: also tell who publishes, by a text that is the same at every relay;
     *   "" = unknown
     * @returns {AsyncGenerator<{ name: string, live: boolean, publisher?: string }>} */
    announced(prefix: string, { publishers }?: {
        publishers?: boolean;
    }): AsyncGenerator<{
        name: string;
        live: boolean;
        publisher?: string;
    }>;
    /** Resolves when the relay has answered, which it does without asking anybody else.
     * @param {string} name of a broadcast that this session may read */
    ping(name: string): Promise<void>;
    /** Subscribes to a track from its newest group on. Throws where it is not there.
     * @param {string} broadcast @param {string} name
     * @param {{ maxAge?: number, priority?: number, start?: number }} [options] maxAge: how far behind the newest a
     *   group may be, in milliseconds; priority: 0 to 255, higher is more urgent; start: the group to begin with instead */
    subscribe(broadcast: string, name: string, { maxAge, priority, start }?: {
        maxAge?: number;
        priority?: number;
        start?: number;
    }): Promise<Track>;
    /** Fetches one group: of a live track a recent one, of a replay any. It resolves when the group begins to arrive, and throws an
     * error with the name NotFoundError if the group does not exist.
     * @param {string} broadcast @param {string} name @param {number} sequence
     * @param {{ priority?: number, signal?: AbortSignal }} [options] signal: cancels it, also while it is read; its loop then throws
     * @returns {Promise<Group>} */
    fetch(broadcast: string, name: string, sequence: number, { priority, signal }?: {
        priority?: number;
        signal?: AbortSignal;
    }): Promise<Group>;
    /** Asks how many units a second has in the timestamps of a track.
     * @param {string} broadcast @param {string} name @returns {Promise<number>} */
    timescale(broadcast: string, name: string): Promise<number>;
    #private;
}
/**
 * One frame; its timestamp is in units of the track's timescale.
 */
export type Frame = {
    timestamp: number;
    payload: Uint8Array;
};
import { Connection } from "./qmux/connection.js";
import { Reader } from "./bytes.js";

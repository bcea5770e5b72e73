import { Broadcast } from "./broadcast.js";
import { MessageReader } from "./messages/reader.js";
import { Session } from "./moq.js";
export { MessageReader };
export type Message = import("./messages/reader.js").Message;
export type ReadOptions = import("./messages/reader.js").ReadOptions;
export type ConnectOptions = import("./messages/sessions.js").ConnectOptions;
/** @typedef {import("./messages/reader.js").Message} Message */
/** @typedef {import("./messages/reader.js").ReadOptions} ReadOptions */
/** @typedef {import("./messages/sessions.js").ConnectOptions} ConnectOptions */
/** Reads the messages of a track, beginning with the oldest that is younger than maxAge. It waits for the broadcast.
 * Given URLs, it connects again when the session is lost, to each relay in turn; the loop throws if no relay can be
 * reached at first, or all refuse the token. Given a session, which tracks can share, the loop throws when that ends.
 * @param {string | string[] | Session} relay @param {string} broadcast @param {string} track
 * @param {ReadOptions & ConnectOptions} [options] */
export declare function subscribe(relay: string | string[] | Session, broadcast: string, track: string, options?: ReadOptions & ConnectOptions): MessageReader;
/** Announces a broadcast at all the relays, and connects again to those that are lost. It resolves when the first
 * session is open, and throws if no relay can be reached.
 * @param {string | string[]} relays @param {string} name @param {ConnectOptions} [options] */
export declare function publish(relays: string | string[], name: string, options?: ConnectOptions): Promise<Publisher>;
/** A broadcast and its sessions, made by publish. */
export declare class Publisher {
    #private;
    /** Resolves when the first session is open. @type {Promise<void>} */
    ready: Promise<void>;
    /** @param {string[]} urls @param {string} name @param {ConnectOptions} options */
    constructor(urls: string[], name: string, options: ConnectOptions);
    /** Returns a track, and creates it on first use. Create tracks right after publish: earlier readers are refused. Its
     * write throws once all relays have refused the token or the name.
     * @param {string} name @param {Parameters<Broadcast["track"]>[1]} [info] */
    track(name: string, info?: Parameters<Broadcast["track"]>[1]): any;
    /** Ends all tracks, waits until the relays have what they have asked for, and disconnects. It throws if that takes
     * more than 30 s, or the token was refused. */
    close(): Promise<void>;
}

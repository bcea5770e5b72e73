export type Session = import("../moq.js").Session;
export type End = import("../chooser/link.js").End & {
    expired?: boolean;
};
export type ConnectOptions = {
    /**
     * SHA-256 of the certificates to trust with WebTransport, in hex
     */
    hashes?: string[];
    /**
     * supplies the token for each new session, in place of the URL's
     */
    token?: () => string | Promise<string>;
};
export type Options = ConnectOptions & {
    name: string;
    publish?: import("../broadcast.js").Broadcast;
    strict?: boolean;
};
/** @typedef {import("../moq.js").Session} Session */
/** How a session has ended. expired: it has lasted as long as its token allowed.
 * @typedef {import("../chooser/link.js").End & { expired?: boolean }} End */
/** @typedef {object} ConnectOptions
 * @property {string[]} [hashes] SHA-256 of the certificates to trust with WebTransport, in hex
 * @property {() => string | Promise<string>} [token] supplies the token for each new session, in place of the URL's */
/** @typedef {ConnectOptions & { name: string, publish?: import("../broadcast.js").Broadcast, strict?: boolean }}
 *   Options those of connect, and the name of a broadcast that the sessions may use */
/** Keeps a session with one of the relays open, trying them in turn, until the signal aborts. It throws if all relays
 * in a row refuse the token, or one new token after another, with the name NotAllowedError.
 * @param {string[]} urls @param {Options} options @param {AbortSignal} signal
 * @param {{ opened: (session: Session) => void, unreachable: (error: unknown) => void }} events unreachable is called
 *   if no relay can be reached in the first round */
export declare function keepSession(urls: string[], options: Options, signal: AbortSignal, { opened, unreachable }: {
    opened: (session: Session) => void;
    unreachable: (error: unknown) => void;
}): Promise<void>;

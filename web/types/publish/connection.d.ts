import { Session } from "../moq.js";
export type End = {
    closeCode?: number;
    reason?: string;
} | null;
export type Connection = {
    session: Session;
    /**
     * that the relay has been given last
     */
    token: string;
    /**
     * resolves when the relay has accepted the session
     */
    accepted: Promise<void>;
    ended: Promise<End>;
};
/** How a session has ended; null = it broke, or the relay is about to leave. @typedef {{ closeCode?: number, reason?: string } | null} End */
/** @typedef {object} Connection
 * @property {Session} session
 * @property {string} token that the relay has been given last
 * @property {Promise<void>} accepted resolves when the relay has accepted the session
 * @property {Promise<End>} ended */
/** Opens a session that lasts until signal aborts.
 *
 * A relay cannot refuse an announcement, only a session. So the session's path is the whole name, and the broadcast has none. The
 * path goes into SETUP, because a page does not learn why the request for a WebSocket was refused.
 * @param {string} url of the relay, with the name as its path @param {import("../chooser/dial.js").Options} access
 * @param {import("../broadcast.js").Broadcast} broadcast @param {AbortSignal} signal @returns {Promise<Connection>} */
export declare function connect(url: string, access: import("../chooser/dial.js").Options, broadcast: import("../broadcast.js").Broadcast, signal: AbortSignal): Promise<Connection>;
/** Puts each new token in force until the session ends: within the session, or else by changing to a new one.
 * @param {Connection} connection @param {import("./tokens.js").Tokens} tokens
 * @param {(token: string) => Promise<Connection>} reconnect @returns {Promise<Connection>} the last one, which has ended */
export declare function followTokens(connection: Connection, tokens: import("./tokens.js").Tokens, reconnect: (token: string) => Promise<Connection>): Promise<Connection>;

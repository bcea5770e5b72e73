export type Denial = import("./state.js").Denial;
/** @typedef {import("./state.js").Denial} Denial */
/** Why a relay has not accepted a token. @param {string} token "" = none @param {number} wall milliseconds since 1970
 * @returns {Denial} */
export declare function tokenDenial(token: string, wall: number): Denial;
/** Asks a relay whether it lets a token read a broadcast. The token travels in plain text only where a WebSocket's would.
 * @param {string} relay its URL for WebSockets @param {string} name of the broadcast
 * @param {{ token: string, pinned: boolean, admitted: boolean }} access pinned: the page has given the hash of a certificate;
 *   admitted: the relay has given the token a session, so it is valid for some names
 * @returns {Promise<Denial | null>} null: it does, or it does not answer */
export declare function askDenial(relay: string, name: string, { token, pinned, admitted }: {
    token: string;
    pinned: boolean;
    admitted: boolean;
}): Promise<Denial | null>;

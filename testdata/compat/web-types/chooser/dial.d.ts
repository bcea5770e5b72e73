/** @typedef {{ token?: string, hashes?: string[], webSocket?: (url: string) => string }} Options
 *   webSocket: a relay's URL for WebSockets, "" = none; by default the same place */
/** Opens a transport to find out how far a relay is. Over WebTransport it shows no token, so that the relay
 * keeps no seat for it. @param {string} url @param {Options & { signal: AbortSignal }} options */
export function probe(url: string, { token, hashes, webSocket, signal }: Options & {
    signal: AbortSignal;
}): Promise<WebTransport | Connection>;
/** Opens a transport to play over. @param {string} url @param {Options & { patience: number }} options */
export function open(url: string, { token, hashes, webSocket, patience }: Options & {
    patience: number;
}): Promise<any>;
/** Gives the session that will be set up on a transport its token: a WebSocket's URL had it already.
 * @param {WebTransport | Connection} transport @param {string} url @param {string} [token] */
export function authorize(transport: WebTransport | Connection, url: string, token?: string): void;
/**
 * webSocket: a relay's URL for WebSockets, "" = none; by default the same place
 */
export type Options = {
    token?: string;
    hashes?: string[];
    webSocket?: (url: string) => string;
};
import { Connection } from "../qmux/connection.js";

/** Opens one over WebTransport.
 * @param {string} url https @param {{ hashes?: string[], signal?: AbortSignal }} [options] hashes: SHA-256 of the
 *   certificates to trust, in hex; none leaves it to the browser. signal: gives up an attempt
 * @returns {Promise<WebTransport>} */
export function openWebTransport(url: string, { hashes, signal }?: {
    hashes?: string[];
    signal?: AbortSignal;
}): Promise<WebTransport>;
/** Opens one over WebTransport or a WebSocket, whichever is sooner.
 * @param {string} url https
 * @param {{ hashes?: string[], webSocket?: string, delay?: number, patience?: number }} [options] webSocket: URL to
 *   try, too, once WebTransport has failed or delay milliseconds have passed; by default the same, "" = none.
 *   patience: milliseconds for each */
export function openEither(url: string, { hashes, webSocket, delay, patience }?: {
    hashes?: string[];
    webSocket?: string;
    delay?: number;
    patience?: number;
}): Promise<any>;
/** Opens one over a WebSocket. There browsers trust no certificate by its hash. For an https URL with hashes plain text
 * is tried as well, but only on this machine, or where the page itself came in plain text.
 * @param {string} url ws, wss, or http and https for the same place @param {string[]} [hashes]
 * @param {AbortSignal} [signal] gives it up */
export function openWebSocket(url: string, hashes?: string[], signal?: AbortSignal): Promise<import("./qmux/connection.js").Connection>;
/** Whether plain text to a host gives nothing away: it is this machine, or the page came in plain text. @param {string} url */
export function mayBePlain(url: string): boolean;
/** Whether this browser's WebTransport can carry a broadcast. Firefox before 153 takes two streams at a time, and 153
 * has no way to agree on a protocol. WebKit (Safari, all of iOS, and apps that show pages, whatever they call themselves)
 * stops taking any after some minutes. @param {string} [agent] @param {string} [vendor] */
export function webTransportWorks(agent?: string, vendor?: string): boolean;
/** The protocol inside; @moq/net speaks it as well. */
export const VERSION: "moq-lite-05";

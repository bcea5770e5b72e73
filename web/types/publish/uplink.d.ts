export declare class Refused extends Error {
}
/** Serves a broadcast until signal aborts. Throws if the relay does not allow it.
 * @param {string} url of the relay, with the name as its path
 * @param {import("../chooser/dial.js").Options & { tokens: import("./tokens.js").Tokens }} access
 * @param {import("../broadcast.js").Broadcast} broadcast @param {AbortSignal} signal
 * @param {(kind: "WebTransport" | "WebSocket" | "") => void} connected is told over what; "" = not any more */
export declare function serve(url: string, { tokens, ...access }: import("../chooser/dial.js").Options & {
    tokens: import("./tokens.js").Tokens;
}, broadcast: import("../broadcast.js").Broadcast, signal: AbortSignal, connected: (kind: "WebTransport" | "WebSocket" | "") => void): Promise<void>;

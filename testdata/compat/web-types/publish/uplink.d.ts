/** Serves a broadcast until signal aborts. Throws if the relay does not allow it.
 *
 * A relay cannot refuse an announcement, only a session. So the session's path is the whole name, and the broadcast has none. The
 * path goes into SETUP, because a page does not learn why the request for a WebSocket was refused.
 * @param {string} url of the relay, with the name as its path @param {import("../chooser/dial.js").Options} access
 * @param {import("../broadcast.js").Broadcast} broadcast @param {AbortSignal} signal
 * @param {(kind: "WebTransport" | "WebSocket" | "") => void} connected is told over what; "" = not any more */
export function serve(url: string, access: import("../chooser/dial.js").Options, broadcast: import("../broadcast.js").Broadcast, signal: AbortSignal, connected: (kind: "WebTransport" | "WebSocket" | "") => void): Promise<void>;
export class Refused extends Error {
}

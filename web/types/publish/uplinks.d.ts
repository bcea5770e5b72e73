export type Kind = "WebTransport" | "WebSocket" | "";
/** @typedef {"WebTransport" | "WebSocket" | ""} Kind of transport; "" = not connected */
/** Runs all uplinks until they end. Throws if every one of them has failed for good.
 * @param {((connected: (kind: Kind) => void) => Promise<void>)[]} uplinks each serves one relay, and tells over what
 * @param {(kind: Kind) => void} connected is told when the broadcast goes on the air, and when no relay is left */
export declare function serveAll(uplinks: ((connected: (kind: Kind) => void) => Promise<void>)[], connected: (kind: Kind) => void): Promise<void>;

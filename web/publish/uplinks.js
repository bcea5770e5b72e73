// Keeps a broadcast connected to several relays at once. They see one publisher, so viewers go on when one of them dies.

/** @typedef {"WebTransport" | "WebSocket" | ""} Kind of transport; "" = not connected */

/** Runs all uplinks until they end. Throws if every one of them has failed for good.
 * @param {((connected: (kind: Kind) => void) => Promise<void>)[]} uplinks each serves one relay, and tells over what
 * @param {(kind: Kind) => void} connected is told when the broadcast goes on the air, and when no relay is left */
export async function serveAll(uplinks, connected) {
  const kinds = uplinks.map(() => /** @type {Kind | null} */ (null)); // null: its first attempt is under way
  const set = (/** @type {number} */ i, /** @type {Kind} */ kind) => {
    const before = kinds.find(Boolean);
    kinds[i] = kind;
    const now = kinds.find(Boolean);
    if (now ? now !== before : before || !kinds.includes(null)) connected(now ?? "");
  };
  let left = uplinks.length;
  await Promise.all(uplinks.map((serve, i) => serve((kind) => set(i, kind)).catch((err) => {
    if (--left === 0) throw err;
    console.warn(`relay ${i + 1} is given up:`, err.message);
    set(i, "");
  })));
}

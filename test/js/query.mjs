// What the test asked of this page, from its address.
export const query = Object.fromEntries(new URLSearchParams(location.search));

// only takes the other transport away, so that the libraries cannot fall back to it.
export function only(transport) {
	const others = transport === "webtransport" ? ["WebSocket", "WebSocketStream"] : ["WebTransport"]; // @moq/qmux prefers WebSocketStream
	for (const name of others) delete globalThis[name];
}

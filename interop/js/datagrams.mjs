// The client drops datagrams by itself in two cases. These functions rule both out, so that a loss is the relay's.

/** Runs a step while performance.now stands still. The client drops a datagram that has waited for 50 ms in one of its
 * own queues (MAX_DATAGRAM_AGE_MS in net/track.js), and a busy machine suspends a page for longer.
 * @param {() => Promise<void>} step */
export async function withFrozenClock(step) {
	const { now } = performance, frozen = performance.now();
	performance.now = () => frozen;
	try {
		await step();
	} finally {
		performance.now = now;
	}
}

/** Makes the client use a plain WebSocket. It drops a datagram under backpressure (enqueueDatagram in
 * qmux/scheduler.js), which a native WebSocketStream signals while a write is pending. */
export function avoidNativeStreams() {
	Reflect.deleteProperty(globalThis, "WebSocketStream");
}

// Watches a synthetic broadcast over WebTransport. window.frames lists each frame that comes: the number of its group,
// and how many milliseconds ago it was sent.

import { connect } from "../../../web/moq.js";
import { query } from "../query.mjs";

window.frames = [];

async function read(group) {
	for await (const { payload } of group) {
		const sent = new DataView(payload.buffer, payload.byteOffset).getBigUint64(0); // nanoseconds since 1970
		window.frames.push([group.sequence, performance.timeOrigin + performance.now() - Number(sent / 1000n) / 1000]);
	}
}

const session = await connect(query.url, { hashes: [query.hash], webSocket: "" });
try {
	for await (const group of await session.subscribe(query.name, "data", { maxAge: 2000 })) {
		read(group).catch(() => {}); // the relay gives up groups that are too old
	}
} catch (err) {
	if (err.name !== "BrokenTrackError") throw err; // tests stop the publisher first
}

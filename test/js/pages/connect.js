// Watches with our client, in a browser like Firefox 153, which lacks WebTransport.protocol. window.result tells how.

import { connect } from "../../../web/moq.js";
import { query } from "../query.mjs";

delete WebTransport.prototype.protocol;

async function watch() {
	const session = await connect(query.url, { hashes: [query.hash] });
	const track = await session.subscribe(query.name, "data");
	for await (const group of track) {
		for await (const { payload } of group) return { kind: session.kind, bytes: payload.length };
	}
}

window.result = await watch().catch((err) => ({ error: err.message }));

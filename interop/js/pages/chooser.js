// Plays with @moq/net over the transports of our chooser. window.frames counts what came, and
// window.result tells over which transport and version.

import * as Moq from "@moq/net";
import { API } from "../../../web/api.js";
import { Chooser } from "../../../web/chooser.js";
import { only, query } from "../../../test/js/query.mjs";

only(query.transport);
window.frames = 0;
const api = new API(query.api);
const descriptor = await api.admit(query.stream);

async function play(link) {
	const connection = await Moq.Connection.connect(new URL(link.relay.url), { transport: link.transport });
	window.result = { version: connection.version, transport: query.transport };
	const track = connection.consume(Moq.Path.from(descriptor.broadcast)).track("video").subscribe();
	for (let group = await track.recvGroup(); group; group = await track.recvGroup()) {
		await read(group, link).catch(() => {}); // the relay gives up groups that are too old
	}
}

async function read(group, link) {
	while (await group.readFrame()) {
		link.frame();
		window.frames++;
	}
}

new Chooser(descriptor, { api, play, webSocket: () => query.ws }).run();

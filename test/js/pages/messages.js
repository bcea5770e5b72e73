// Publishes and reads bursts of messages over WebTransport. window.result tells what has arrived.

import { Broadcast } from "../../../web/broadcast.js";
import { publish, subscribe } from "../../../web/messages.js";
import { connect } from "../../../web/moq.js";
import { query } from "../query.mjs";

const options = { hashes: [query.hash], webSocket: "" }, count = Number(query.count);
const url = query.url, numberOf = (payload) => Number(new TextDecoder().decode(payload));

/** How many messages arrive in order and without a gap. each is called after every one. */
async function inOrder(messages, each = () => {}) {
	let next = 0;
	for await (const { payload, gap } of messages) {
		if (gap || numberOf(payload) !== next) break;
		await each(++next);
	}
	return next;
}

/** The name of the error with which work ends. */
const failure = (work) => work.then(() => "", (err) => err.name);

/** A reader that is there first and slow, and one that comes after the burst. */
async function burst() {
	const alice = await publish(url, "chat/alice", options), chat = alice.track("chat", { maxAge: 600_000 });
	const caughtUp = [Promise.withResolvers(), Promise.withResolvers()];
	const messages = () => subscribe(url, "chat/alice", "chat", { ...options, maxAge: 600_000 });
	const read = ({ resolve }) => inOrder(messages(), async (n) => {
		if (n === count) resolve();
		if (n % 100 === 0) await new Promise((wake) => { setTimeout(wake, 20); });
	}).finally(resolve);
	const early = read(caughtUp[0]);
	for (let i = 0; i < count; i++) chat.write(String(i));
	await caughtUp[0].promise;
	const late = read(caughtUp[1]);
	await caughtUp[1].promise;
	const absent = await failure(inOrder(subscribe(url, "chat/alice", "none", options)));
	await alice.close();
	return { early: await early, late: await late, absent };
}

/** The loop over groups gets a burst too, and throws when its publisher vanishes. */
async function groups() {
	const broadcast = new Broadcast("chat/bob"), chat = broadcast.track("chat"), seen = new Set();
	const bob = await connect(url, { ...options, publish: broadcast }), session = await connect(url, options);
	for await (const { live } of session.announced("chat/bob")) if (live) break;
	chat.write("0");
	const broken = await failure((async () => {
		for await (const group of await session.subscribe("chat/bob", "chat", { maxAge: 30_000 })) {
			for await (const { payload } of group) seen.add(numberOf(payload));
			if (group.sequence === 0) for (let i = 1; i < 100; i++) chat.write(String(i));
			if (seen.size === 100) bob.close();
		}
	})());
	return { groups: seen.size, broken };
}

async function outsideGrant() {
	const mallory = await publish(url, "mallory", options);
	mallory.track("chat").write("hello");
	await mallory.close();
}

async function run() {
	return { ...await burst(), ...await groups(), refused: await failure(outsideGrant()) };
}

window.result = await run().catch((err) => ({ error: String(err) }));

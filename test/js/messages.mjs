// Runs a random schedule of messages through the library and two linked relays, and judges what arrives:
//
//   node messages.mjs SEED URL_A URL_B
//
// It prints "kill a" or "start a" for what it wants done to a relay, and reads a line when that has happened.

import assert from "node:assert/strict";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";

import { Broadcast } from "../../web/broadcast.js";
import { publish, subscribe } from "../../web/messages.js";
import { connect } from "../../web/moq.js";
import { groupNumbers, seeded } from "../../web/test/seeded.mjs";

/** Maximum ages in milliseconds. Under the long one nothing expires during a run, however busy the machine is. */
const AGES = { lasting: 600_000, fleeting: 200 };

/** How long the readers may take to catch up, and then to end, in milliseconds. */
const TIMEOUT = 60_000;

const [seed, a, b] = process.argv.slice(2), urls = { a, b };
const { below, pick } = seeded(Number(seed));
const numbers = groupNumbers(Number(seed), 10_000);
// A reader counts the numbers between expired groups as missing, unless it has been told that they are unused.
const sparse = numbers.at(-1) >= numbers.length;
const answers = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
const someRelays = () => pick([[a], [b], [a, b], [b, a]]);
const log = (...words) => console.error(Math.round(performance.now()), ...words);

async function command(line) {
	log(line);
	console.log(line);
	await answers.next();
}

async function until(what, holds) {
	for (const began = performance.now(); !holds(); await sleep(20)) {
		assert.ok(performance.now() - began < TIMEOUT, `${what}:\n${readers.join("\n")}`);
	}
}

/** Writes numbered messages to one track for each age. */
class Author {
	written = 0;

	constructor(name, id, publisher) {
		Object.assign(this, { name, id, publisher });
		this.tracks = Object.entries(AGES).map(([track, maxAge]) => publisher.track(track, { maxAge }));
	}

	write(count, size = 0) {
		log(this.name, this.id, "writes", count, "from", this.written);
		for (let i = 0; i < count; i++, this.written++) {
			const text = `${this.id} ${this.written} ${"x".repeat(size)}`, number = numbers[this.written];
			for (const track of this.tracks) {
				if (number === track.next) {
					track.write(text);
					continue;
				}
				const group = track.group(number, { skip: true });
				group.write(Math.round(performance.timeOrigin + performance.now()), new TextEncoder().encode(text));
				group.close();
			}
		}
	}
}

/** Reads a track, and checks that each number either arrives in its turn or is counted by a gap. */
class Judge {
	author = 0;
	next = 0;
	missed = 0;
	ended = false;

	constructor(name, track, relays, slow) {
		Object.assign(this, { name, track, relays, slow });
		log("joins:", String(this));
		const reader = subscribe(relays, name, track, { maxAge: AGES[track] }), attach = reader.attach.bind(reader);
		this.connected = new Promise((resolve) => { reader.attach = (session) => resolve(attach(session)); });
		this.#read(reader);
	}

	async #read(reader) {
		for await (const { payload, gap } of reader) {
			const [author, number] = new TextDecoder().decode(payload).split(" ").map(Number);
			const replaced = author !== this.author && this.next > 0;
			assert.equal(gap?.newPublisher ?? false, replaced, `${this}: got ${author}.${number}`);
			if (replaced) this.next = 0;
			const skipped = number - this.next, told = gap?.groups ?? 0;
			// A gap also counts the group before it if only the end of that has not arrived.
			const most = sparse ? numbers[number] - (numbers[this.next - 1] ?? 0) : skipped + 1;
			const covered = told >= skipped && (replaced || told <= most);
			assert.ok(skipped >= 0 && covered, `${this}: got ${number}, gap ${told}`);
			const lost = replaced ? skipped : told;
			assert.ok(this.track === "fleeting" || lost === 0, `${this}: got ${number}, though none has expired`);
			[this.author, this.next, this.missed] = [author, number + 1, this.missed + skipped];
			if (this.slow && number % 10 === 0) await sleep(15);
		}
		this.ended = true;
	}

	get caughtUp() {
		const { id, written } = authors.get(this.name);
		return this.author === id && this.next === written;
	}

	toString() {
		const { name, track, relays, author, next, missed, ended } = this;
		return `${name}/${track} at ${relays}: next ${author}.${next}, ${missed} missed${ended ? ", ended" : ""}`;
	}
}

const authors = new Map(), readers = [];
const join = (name, track, relays = someRelays()) => readers.push(new Judge(name, track, relays, pick([true, false])));

// Carol's first page goes away without ending its tracks, and another takes her name.
const broadcast = new Broadcast("carol");
authors.set("carol", new Author("carol", 1, broadcast));
const vanishing = await connect(a, { publish: broadcast });
for (const name of ["alice", "bob", "carol"]) join(name, "lasting");
for (const name of ["alice", "bob"]) authors.set(name, new Author(name, 1, await publish(someRelays(), name)));
for (const author of authors.values()) author.write(10);
join("alice", "fleeting");
await until("the first burst has not arrived", () => readers.every((reader) => reader.caughtUp));
vanishing.close();
authors.set("carol", new Author("carol", 2, await publish(someRelays(), "carol")));
authors.get("carol").write(3);

let down = null;
for (let step = 0; step < 30; step++) {
	const author = pick([...authors.values()]);
	if (step % 10 === 2) {
		await Promise.all(readers.map((reader) => reader.connected)); // one that reaches no relay at first gives up
		await command(`kill ${down = pick(["a", "b"])}`);
	} else if (down && (below(3) === 0 || step % 10 === 9)) {
		await command(`start ${down}`);
		down = null;
	} else if (below(5) === 0) {
		join(author.name, pick(Object.keys(AGES)), down ? [urls[down], down === "a" ? b : a] : someRelays());
	}
	author.write(pick([1, 1, 10, 40, 300]), pick([0, 0, 0, 3000]));
	await sleep(pick([0, 10, 100, 300]));
}

await until("messages have not arrived", () => readers.every((reader) => reader.caughtUp));
for (const author of authors.values()) author.write(1);
await until("the last messages have not arrived", () => readers.every((reader) => reader.caughtUp));
await Promise.all([...authors.values()].map(({ publisher }) => publisher.close()));
await until("tracks have not ended", () => readers.every((reader) => reader.ended));
log(`\n${readers.join("\n")}`);

// Dave writes and leaves while his reader's relay is down. The reader is told, and its loop waits on.
const dave = await publish(a, "dave"), chat = dave.track("chat");
chat.write("seen");
let seen = 0, warned = false;
const cutOff = subscribe(b, "dave", "chat", { maxAge: AGES.fleeting, onGap: (gap) => { warned = gap.brokenOff; } });
const reading = (async () => {
	for await (const { group } of cutOff) [seen, warned] = [group + 1, false];
})();
await until("Dave's message has not arrived", () => seen === 1);
await command("kill b");
chat.write("unseen");
await dave.close();
await command("start b");
await until("Dave's reader was not told", () => warned);
assert.ok(!cutOff.signal.aborted, "Dave's reader has ended");
cutOff.close();
await reading;
process.stdin.destroy(); // nothing else may keep Node running

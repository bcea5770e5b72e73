// Decodes sound of which a part is missing, with the browser's own decoder. window.gap(before) gives the player so many
// packets, leaves out a second and gives it the rest. It returns how many milliseconds too early the last one is placed.
// window.stall(ms) has the page stand still while a packet is in the decoder, then gives it the others, each in good time. It
// returns the share of them that is played. window.busy() has it decode two seconds while the page runs one task of 100 ms after
// the other, and returns how many of those it took.

import { Sound } from "../../../web/media/sound.js";
import { SoundDecoder } from "../../../web/media/sounddecoder.js";

const RATE = 48_000, PACKET = 20_000, MISSING = 50; // microseconds, packets

async function encode() {
	const packets = [];
	const encoder = new AudioEncoder({
		output(chunk) {
			const data = new Uint8Array(chunk.byteLength);
			chunk.copyTo(data);
			packets.push({ pts: packets.length * PACKET, key: true, data });
		},
		error: reportError,
	});
	encoder.configure({ codec: "opus", sampleRate: RATE, numberOfChannels: 1, opus: { frameDuration: PACKET } });
	const data = Float32Array.from({ length: 2 * RATE }, (_, i) => Math.sin(i / 10) / 2);
	encoder.encode(new AudioData({ format: "f32", sampleRate: RATE, numberOfChannels: 1, numberOfFrames: data.length, timestamp: 0, data }));
	await encoder.flush();
	return packets;
}

window.gap = async (before) => {
	const packets = await encode(), { promise: all, resolve } = Promise.withResolvers();
	packets.splice(before, MISSING);
	let decoded = 0;
	const sound = new Sound(() => {}, (pts) => { if (++decoded === packets.length) resolve(pts); });
	await sound.begin({ codec: "opus", sampleRate: RATE, channels: 1 });
	for (const packet of packets) sound.put(packet);
	const last = await all;
	sound.close();
	return packets.at(-1).pts / 1000 - last;
};

window.stall = async (ms) => {
	const [first, ...rest] = await encode(), EARLY = 200;
	let now = 0, ready = (_) => {}, played = 0;
	performance.now = () => now;
	const sound = new SoundDecoder(new MessageChannel().port1, (pts) => ready(pts)); // in the page, whose clock is ours
	const put = (packet) => new Promise((resolve) => { ready = resolve; sound.put(packet); });
	sound.begin({ codec: "opus", sampleRate: RATE, numberOfChannels: 1 });
	const decoded = put(first);
	now += ms;
	await decoded;
	for (const packet of rest) {
		now += PACKET / 1000;
		sound.follow(packet.pts / 1000 - EARLY);
		if (Math.abs((await put(packet)) - packet.pts / 1000) < 10) played++;
	}
	sound.close();
	return played / rest.length;
};

window.busy = async () => {
	const packets = await encode(), { port1, port2 } = new MessageChannel();
	let decoded = 0, tasks = 0;
	const sound = new Sound(() => {}, () => { decoded++; });
	await sound.begin({ codec: "opus", sampleRate: RATE, channels: 1 });
	for (const packet of packets) sound.put(packet);
	for (; decoded < packets.length; tasks++) {
		await new Promise((next) => { port1.onmessage = next; port2.postMessage(null); });
		for (const end = performance.now() + 100; performance.now() < end;);
	}
	sound.close();
	return tasks;
};

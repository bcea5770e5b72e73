// Plays a broadcast with our element. window.film tells what the player says of itself, how many different pictures were on
// the screen, and whether sound came out. Of a film that shows a clock (internal/test/testmedia/clock.go), window.clock tells how late each
// picture and each tone was.

import { query } from "../query.mjs";

if (query.without) for (const name of query.without.split(",")) delete globalThis[name];
await import("../../../web/moq-player.js");

const level = new Float32Array(8192);
let analyser;
const createGain = AudioContext.prototype.createGain;
AudioContext.prototype.createGain = function () {
	const gain = createGain.call(this);
	analyser = new AnalyserNode(this, { fftSize: level.length });
	gain.connect(analyser);
	return gain;
};

const player = document.createElement("moq-player");
for (const name of ["src", "also", "api", "stream", "certificate", "muted"]) if (name in query) player.setAttribute(name, query[name]);
player.style.width = "640px";
document.body.append(player);

const now = () => performance.timeOrigin + performance.now();
const screen = () => player.shadowRoot.querySelector("canvas:not([hidden]), video:not([hidden])");

let pictures = 0, sounding = 0, quiet = 0, last = "";
const probe = new OffscreenCanvas(24, 24).getContext("2d", { willReadFrequently: true });
setInterval(() => {
	probe.drawImage(screen(), 0, 0, 24, 24);
	const picture = probe.getImageData(0, 0, 24, 24).data.filter((_, i) => i % 4 === 0).map((v) => v >> 4).join();
	if (picture !== last && last !== "") {
		pictures++;
		const size = `${screen().videoWidth ?? screen().width}x${screen().videoHeight ?? screen().height}`;
		if (size !== window.sizes.at(-1)) window.sizes.push(size);
	}
	last = picture;
	analyser?.getFloatTimeDomainData(level);
	if (Math.max(...level.subarray(-2048)) > 0.01) sounding++;
	else quiet++;
	listen();
}, 50);

/** The sizes of the pictures on the screen so far, in the order in which they came. */
window.sizes = [];
window.film = () => ({ ...player.stats, pictures, sounding, quiet, state: player.shadowRoot.getElementById("state").textContent });

const BITS = 40, FULL = 2 ** BITS, LONGEST = 600_000; // milliseconds
const row = new OffscreenCanvas(BITS, 1).getContext("2d", { willReadFrequently: true });
let seen = [], heard = [], unread = 0, stamp = 0, tone = -Infinity;

/** Reads the clock of the picture on the screen. Our callback comes after the player's, which was there first. */
function look() {
	requestAnimationFrame(look);
	const picture = screen(), width = picture.videoWidth ?? picture.width, height = picture.videoHeight ?? picture.height;
	if (!query.clock || !(width > 0)) return;
	row.drawImage(picture, 0, height / 90, width, height / 45, 0, 0, BITS, 1);
	const { data } = row.getImageData(0, 0, BITS, 1);
	let time = 0;
	for (let i = 0; i < BITS; i++) time = time * 2 + (data[4 * i] > 127 ? 1 : 0);
	if (time === stamp) return;
	stamp = time;
	const at = now(), late = (at - time) % FULL;
	if (late < 0 || late > LONGEST) unread++;
	else seen.push({ at, late, says: player.stats.latency ?? -1, behind: player.stats.behind, height });
}
look();

/** Finds where a tone begins: with a full second of the film's time. */
function listen() {
	const context = analyser?.context;
	if (!query.clock || context?.state !== "running") return;
	const end = now() + (context.outputLatency || 0) * 1000, each = 1000 / context.sampleRate;
	for (let i = 0, still = 0; i < level.length; i++, still++) {
		if (Math.abs(level[i]) < 0.02) continue;
		const at = end - (level.length - i) * each;
		if (still > 20 / each && at > tone + 500) {
			tone = at;
			heard.push({ at, late: at % 1000 });
		}
		still = 0;
	}
}

/** What was seen and heard since it was last asked. */
window.clock = () => {
	const all = { seen, heard, unread };
	seen = [];
	heard = [];
	unread = 0;
	return all;
};

let zero; // the film's clock at currentTime 0, read while live: in a recording a video element trails the player's clock

/** Seeks backwards. Resolves with the milliseconds until a picture from there is on the screen, and by how many that is off. */
window.seek = async (seconds) => {
	zero ??= stamp - player.currentTime * 1000;
	const began = now(), wanted = zero + seconds * 1000, before = stamp;
	player.currentTime = seconds;
	while (stamp > before - 1000) await new Promise(requestAnimationFrame);
	const result = { took: now() - began, off: stamp - wanted };
	await new Promise((wake) => { setTimeout(wake, 1000); });
	return result;
};

if (query.passage) {
	const { Codecs } = await import("../../../web/media/codecs.js"), { put } = Codecs.prototype;
	let stamps = [], pause = 0, frames = 0, changed = now();
	Codecs.prototype.put = function (rendition, samples) {
		if (rendition.kind === "video") stamps.push(...samples.map(({ pts }) => pts / 1000));
		put.call(this, rendition, samples);
	};
	setInterval(() => {
		pause = Math.max(pause, now() - changed);
		if (player.stats.frames !== frames) [frames, changed] = [player.stats.frames, now()];
	}, 10);
	/** The timestamps of the pictures that reached the engine, and the longest standstill of the screen, since it was last asked. */
	window.passage = () => {
		const all = { stamps, pause };
		[stamps, pause] = [[], 0];
		return all;
	};
}

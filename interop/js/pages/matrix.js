// Plays several broadcasts of test/matrix at once, with hls.js or with our player. window.players has, for each, the brightness of
// the bars in a sample of the frames that it has shown.

import Hls from "hls.js";

const BARS = 16, SAMPLE_MS = 200;
/** @typedef {{ element: HTMLElement, stop: () => void, rows: number[][], errors: string, noted: number }} Player */
/** @type {Player[]} */
const players = (window.players = []);

/**
 * Reads the luma plane, which is much cheaper than a canvas.
 * @param {Player} player @param {VideoFrame} frame
 */
async function note(player, frame) {
	player.noted = performance.now();
	const data = new Uint8Array(frame.allocationSize()), { width } = frame.visibleRect;
	const [{ offset, stride }] = await frame.copyTo(data);
	frame.close();
	const row = Array.from({ length: BARS }, (_, i) => data[offset + 2 * stride + ((i + 0.5) * width) / BARS]);
	if (String(row) !== String(player.rows.at(-1))) player.rows.push(row);
}

/** @param {HTMLElement} element @param {() => void} stop */
function add(element, stop) {
	const player = { element, stop, rows: [], errors: "", noted: 0 };
	element.addEventListener("error", () => { player.errors += `${element.error?.message}; `; });
	return players.push(player) - 1;
}

window.playHLS = (/** @type {string} */ url, /** @type {number} */ startPosition) => {
	const video = document.createElement("video"), hls = new Hls({ startPosition });
	const id = add(video, () => { clearInterval(timer); hls.destroy(); video.remove(); });
	const timer = setInterval(() => video.played.length > 0 && video.readyState >= video.HAVE_CURRENT_DATA && note(players[id], new VideoFrame(video)), SAMPLE_MS);
	hls.on(Hls.Events.ERROR, (_, { fatal, details }) => { if (fatal) players[id].errors += `${details}; `; });
	hls.on(Hls.Events.MANIFEST_PARSED, () => video.play());
	video.muted = true;
	document.body.prepend(video); // Chromium plays on without video at a gap unless it is on the screen
	hls.attachMedia(video);
	const own = new URL(url);
	own.hostname = `player${id}.localhost`; // a browser has six connections for each host
	hls.loadSource(own.href);
	return id;
};

CanvasRenderingContext2D.prototype.drawImage = function (frame) {
	const player = players.find(({ element }) => element === this.canvas.getRootNode().host);
	if (player && performance.now() - player.noted >= SAMPLE_MS) note(player, frame.clone());
};

let defined;
window.playMoQ = async (/** @type {string} */ src, /** @type {string} */ certificate) => {
	await (defined ??= import(new URL("/play/bundle/moq-player.js", src).href));
	const element = Object.assign(document.createElement("moq-player"), { certificate, src: src.replace("http:", "https:") });
	element.style.cssText = "width: 64px; visibility: hidden"; // painting in software takes more than decoding
	document.body.append(element);
	return add(element, () => element.remove());
};

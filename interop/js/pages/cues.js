// Plays a film whose frames show their numbers, with the page that query.page names. window.cues() lists the SCTE-35
// cues that playback has reached, each with the number of the frame at the media time that the player reports for it.

import { query } from "../../../test/js/query.mjs";

const BITS = 16;
const FRAME_RATE = 30;

/** @typedef {{ section: string, time: number, reachedAt: number }} Cue */

const pages = {
	hlsjs: () => import("./hlsjs.js"),
	shakahls: () => import("./shakahls.js"),
	shaka: () => import("./shaka.js"),
};
await pages[/** @type {keyof pages} */ (query.page)]();

const globals = /** @type {any} */ (window);
const video = /** @type {HTMLVideoElement} */ (document.querySelector("video"));
const row = /** @type {OffscreenCanvasRenderingContext2D} */ (
	new OffscreenCanvas(BITS, 1).getContext("2d", { willReadFrequently: true })
);
/** @type {{ time: number, number: number }[]} */
const shown = [];
/** @type {Cue[]} */
const reached = [];

video.requestVideoFrameCallback(function readNumber() {
	const frame = new VideoFrame(video); // its timestamp is that of its pixels, however late this callback is
	row.imageSmoothingEnabled = false;
	row.drawImage(frame, 0, 0, BITS, 1);
	const { data } = row.getImageData(0, 0, BITS, 1);
	let number = 0;
	for (let bit = 0; bit < BITS; bit++) number += data[4 * bit] > 127 ? 2 ** bit : 0;
	shown.push({ time: frame.timestamp / 1e6, number });
	frame.close();
	video.requestVideoFrameCallback(readNumber);
});

/**
 * @param {ArrayBuffer | Uint8Array} data
 * @param {number} time
 */
function note(data, time) {
	const section = btoa(String.fromCharCode(...new Uint8Array(data)));
	if (!reached.some((cue) => cue.section === section)) reached.push({ section, time, reachedAt: video.currentTime });
}

/** hls.js adds a cue to a text track for each attribute of a date range. That of SCTE35-IN ends with the break. */
function listenToTextTracks() {
	for (const track of video.textTracks) {
		for (const cue of /** @type {any} */ (track.cues ?? [])) {
			if (cue.value?.key === "SCTE35-OUT") cue.onenter = () => note(cue.value.data, cue.startTime);
			if (cue.value?.key === "SCTE35-IN") cue.onexit = () => note(cue.value.data, cue.endTime);
		}
	}
}

if (globals.hls) {
	globals.hls.on("hlsLevelUpdated", listenToTextTracks);
} else {
	const enter = (/** @type {any} */ { detail }) => note(detail.data, detail.startTime);
	globals.player.addEventListener("scte35enter", enter);
}

/** @param {Cue} cue */
function place(cue) {
	const nearest = shown.reduce((a, b) => (Math.abs(a.time - cue.time) <= Math.abs(b.time - cue.time) ? a : b));
	return { ...cue, frame: nearest.number + (cue.time - nearest.time) * FRAME_RATE };
}

globals.shown = shown;
globals.cues = () => reached.map(place);

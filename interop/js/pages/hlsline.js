// Plays query.url with hls.js, for viewing.mjs to measure.

import { listenTo, watch } from "../../../test/js/viewing.mjs";
import "./hlsjs.js";

const video = document.querySelector("video");
video.muted = false;
listenTo(new AudioContext().createMediaElementSource(video));
let frames = 0; // that were shown; state counts those decoded
video.requestVideoFrameCallback(function count() {
	frames++;
	video.requestVideoFrameCallback(count);
});
watch(() => {
	const { height, delay } = window.state();
	return { frames, height, latency: delay * 1000 };
});

// Watches a broadcast with Shaka Player: window.frames() is how many it has shown, window.failure what went wrong.

import shaka from "shaka-player/dist/shaka-player.experimental.js";
import { query } from "../../../test/js/query.mjs";

const video = document.createElement("video");
video.muted = true;
document.body.append(video);

window.frames = () => {
	const shown = video.getVideoPlaybackQuality();
	return shown.totalVideoFrames - shown.droppedVideoFrames;
};
window.state = () => ({
	time: video.currentTime,
	ready: video.readyState,
	buffered: video.buffered.length ? [video.buffered.start(0), video.buffered.end(0)] : [],
	failure: window.failure,
});

const player = new shaka.Player();
Object.assign(window, { player, video });
player.addEventListener("error", ({ detail }) => (window.failure ??= `error ${detail.code}: ${detail.data}`));
player.configure({
	manifest: {
		msf: { fingerprintUri: `${query.http}certificate.sha256`, namespaces: query.name.split("/"), version: query.version },
	},
});
try {
	await player.attach(video);
	await player.load(query.url, null, "application/msf");
	await video.play();
} catch (err) {
	window.failure ??= `error ${err.code}: ${err.data ?? err}`;
}

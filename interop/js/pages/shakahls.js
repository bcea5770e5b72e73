// Plays query.url as HLS with Shaka Player, and reports to query.reports as docs/reference/diagnosis.md says.
// window.state() says how far it is.

import shaka from "shaka-player/dist/shaka-player.compiled.js";
import { query } from "../../../test/js/query.mjs";
import { report } from "../hlsreport.mjs";

const player = new shaka.Player();
const { video, note } = report(
	() => player.getPlayheadTimeAsDate(),
	() => player.isEnded(),
);
const fail = (err) => note(`${err.code}: ${err.data ?? err}`, err.severity !== shaka.util.Error.Severity.RECOVERABLE);
player.addEventListener("error", ({ detail }) => fail(detail));
Object.assign(window, { player });
player.configure({ streaming: { lowLatencyMode: true } });
if (query.reports) reportTo(query.reports);
try {
	await player.attach(video);
	await player.load(query.url);
} catch (err) {
	fail(err);
}

/** The minified builds of 5.3 rename the keys sta and bg, and the request type CMCD. So the page adds the state itself.
 * @param {string} url */
function reportTo(url) {
	const eventTargets = [{ enabled: true, url, events: ["t"], interval: 5 }];
	player.configure({ cmcd: { enabled: true, version: 2, includeInRequests: ["steering"], eventTargets } });
	const state = () => (video.paused ? "a" : video.seeking || !video.played.length ? "k" : player.isBuffering() ? "r" : "p");
	let stalled = 0;
	setInterval(() => { if (state() === "r") stalled += 100; }, 100);
	player.getNetworkingEngine().registerRequestFilter((_, request) => {
		if (request.uris[0] !== url) return;
		const more = `,bsda=(${stalled}),dfa=${player.getStats().droppedFrames || 0},sta=${state()}${document.hidden ? ",bg" : ""}`;
		request.body = new TextEncoder().encode(new TextDecoder().decode(request.body).trim() + more);
	});
}

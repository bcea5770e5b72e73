// Plays query.url as HLS with Shaka Player. window.state() says how far it is.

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
try {
	await player.attach(video);
	await player.load(query.url);
} catch (err) {
	fail(err);
}

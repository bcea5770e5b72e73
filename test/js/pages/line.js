// Plays a broadcast with our element, for viewing.mjs to measure. The query has its attributes.

import { only, query } from "../query.mjs";
import { listenTo, watch } from "../viewing.mjs";

const { transport, ...attributes } = query;
if (transport) only(transport);
// Six viewers share two cores without a GPU. So they draw 30 times a second, unseen, and audio leaves in larger blocks.
window.requestAnimationFrame = (draw) => setTimeout(draw, 33);
window.cancelAnimationFrame = (id) => clearTimeout(id);
window.AudioContext = class extends AudioContext {
	constructor() {
		super({ latencyHint: "playback" });
	}

	createGain() {
		const gain = super.createGain();
		listenTo(gain);
		return gain;
	}
};
await import("../../../web/moq-player.js");

const player = window.player = document.createElement("moq-player");
for (const [name, value] of Object.entries(attributes)) player.setAttribute(name, value);
player.style.width = "320px";
document.body.append(player);
player.shadowRoot.getElementById("stage").hidden = true;
watch(() => ({ ...player.stats, height: player.videoHeight }));

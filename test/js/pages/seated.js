// Plays query.descriptor in <moq-player>, which is window.player. With query.engine "mse" the browser has no WebCodecs, and with
// "hls" no Media Source Extensions either.
// While window.blocked is true, video decoders hand out nothing.

import { query } from "../query.mjs";

if (query.engine === "hls") delete globalThis.MediaSource;
if (query.engine !== "codecs") {
	delete globalThis.VideoDecoder;
} else {
	globalThis.VideoDecoder = class extends VideoDecoder {
		/** @param {VideoDecoderInit} init */
		constructor({ output, error }) {
			super({ error, output: (frame) => (Reflect.get(window, "blocked") ? frame.close() : output(frame)) });
		}
	};
}
await import("../../../web/moq-player.js");

const player = document.createElement("moq-player");
Object.assign(player, { api: query.api, hls: query.hls, muted: true, descriptor: JSON.parse(query.descriptor) });
player.style.width = "160px";
Object.assign(window, { player });
document.body.append(player);

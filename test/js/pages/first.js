// Plays a broadcast with our element. window.firstPicture plays it anew, and resolves with the milliseconds from
// `new WebTransport` to the first picture that is given to the decoder.

import { query } from "../query.mjs";

let dialled = 0, decoded = () => {};
globalThis.WebTransport = class extends WebTransport {
	constructor(...args) {
		super(...args);
		dialled = performance.now();
	}
};
const { decode } = VideoDecoder.prototype;
VideoDecoder.prototype.decode = function (chunk) {
	decoded(performance.now() - dialled);
	decode.call(this, chunk);
};
await import("../../../web/moq-player.js");

window.firstPicture = async () => {
	const player = document.createElement("moq-player");
	for (const name of ["src", "certificate"]) player.setAttribute(name, query[name]);
	document.body.append(player);
	const took = await new Promise((resolve) => { decoded = resolve; });
	player.remove();
	return took;
};

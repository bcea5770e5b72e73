// Drives examples/auction from outside. The auctioneer's camera shows the number of each frame, and each bid has the
// number of its frame as its amount. A viewer's page is judged by its pixels and its list alone.

const BITS = 16, WIDTH = 320, HEIGHT = 180;

/** Milliseconds between two frames, and frames between two bids. */
const FRAME = 1000 / 30, EVERY = 7;

/** Goes live, and takes bids. Every fourth is followed by the hammer. */
export function sell() {
	const canvas = Object.assign(document.createElement("canvas"), { width: WIDTH, height: HEIGHT });
	const context = canvas.getContext("2d", { alpha: false }), [camera] = canvas.captureStream().getVideoTracks();
	const publisher = document.querySelector("moq-publisher"), form = document.querySelector("form");
	const devices = navigator.mediaDevices, ask = devices.getUserMedia.bind(devices);
	devices.getUserMedia = async () => new MediaStream([camera, ...(await ask({ audio: true })).getTracks()]);
	let number = 0, drawn = 0;
	const draw = (now) => {
		requestAnimationFrame(draw);
		if (now - drawn < FRAME - 4) return;
		drawn = now;
		if (++number % EVERY === 0 && publisher.mediaTime !== null) {
			form.bidder.value = `<b>${number}`;
			form.amount.value = number;
			form.requestSubmit();
			if (number % (4 * EVERY) === 0) form.hammer.click();
		}
		for (let i = 0; i < BITS; i++) {
			context.fillStyle = (number >> i) & 1 ? "white" : "black";
			context.fillRect((i * WIDTH) / BITS, 0, WIDTH / BITS, HEIGHT);
		}
	};
	requestAnimationFrame(draw);
	publisher.publish("camera");
}

/** Notes in window.seen when each frame and each line of the list has appeared: by the clock, and by the count of the page's
 * refreshes during playback. */
export function watch() {
	const player = window.player = document.querySelector("moq-player");
	const row = new OffscreenCanvas(BITS, 1).getContext("2d", { willReadFrequently: true });
	row.imageSmoothingEnabled = false;
	let refresh = 0; // the next one
	const forget = () => { window.seen = { frames: [], lines: [] }; };
	forget();
	player.addEventListener("seeking", forget);
	new MutationObserver((changes) => {
		for (const { textContent: text } of changes.flatMap(({ addedNodes }) => [...addedNodes])) {
			window.seen.lines.push({ text, at: performance.now(), refresh });
		}
	}).observe(document.querySelector("ul"), { childList: true });
	const look = () => { // after the player's own callback, which was there first
		requestAnimationFrame(look);
		const at = performance.now(), screen = player.shadowRoot.querySelector("canvas:not([hidden]), video:not([hidden])");
		if (player.videoWidth === 0 || player.seeking) return;
		row.drawImage(screen, 0, 0, BITS, 1);
		const { data } = row.getImageData(0, 0, BITS, 1), { frames } = window.seen;
		const number = Array.from({ length: BITS }, (_, i) => (data[4 * i] > 127 ? 1 << i : 0)).reduce((a, b) => a + b);
		if (number !== frames.at(-1)?.number) frames.push({ number, at, refresh, mediaTime: player.mediaTime });
		if (!player.paused) refresh++;
	};
	look();
}

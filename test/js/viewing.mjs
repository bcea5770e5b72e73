// Records what a viewer sees and hears, whichever player it uses. Times are in milliseconds since 1970.

/** Video that shows no new frame for longer is frozen. */
const FREEZE = 300;

/** Reports how many milliseconds of each tenth of a second were silent. The broadcast's audio is a steady tone. */
const METER = `registerProcessor("silence", class extends AudioWorkletProcessor {
	all = 0;
	silent = 0;
	process([[samples = []]]) {
		const length = 128_000 / sampleRate;
		if (samples.every((sample) => Math.abs(sample) < 0.002)) this.silent += length;
		if ((this.all += length) < 100) return true;
		this.port.postMessage(this.silent);
		this.all = this.silent = 0;
		return true;
	}
});`;

const silences = [], freezes = [], samples = [];
let shown = Date.now();

/** Measures the silence in what a node puts out. */
export async function listenTo(node) {
	await node.context.audioWorklet.addModule(URL.createObjectURL(new Blob([METER], { type: "text/javascript" })));
	const meter = new AudioWorkletNode(node.context, "silence");
	meter.port.onmessage = ({ data }) => {
		if (data > 0) silences.push([Date.now() - data, Date.now()]);
		else window.heard = true;
	};
	node.connect(meter).connect(node.context.destination);
}

/** Follows a player. read returns the frames shown so far, the height of the video, and the latency. */
export function watch(read) {
	let before = 0;
	setInterval(() => {
		const { frames, height, latency } = read(), now = Date.now();
		if (frames === before) return;
		if (now - shown > FREEZE) freezes.push([shown, now]);
		[before, shown] = [frames, now];
		samples.push({ at: now, height, latency });
		window.height = height;
	}, 50);
}

/** What happened between two times: seconds frozen and silent, the median latency, and when each height began to be shown. */
window.viewing = (from, to) => {
	const total = (spans) => spans.reduce((sum, [a, b]) => sum + Math.max(0, Math.min(b, to) - Math.max(a, from)), 0) / 1000;
	const within = samples.filter(({ at }) => at >= from && at < to);
	return {
		frozen: total(Date.now() - shown > FREEZE ? [...freezes, [shown, Date.now()]] : freezes), silent: total(silences),
		thawed: ((freezes.find(([, end]) => end > from && end < to)?.[1] ?? from) - from) / 1000,
		latency: (within.map((s) => s.latency).sort((a, b) => a - b)[within.length >> 1] ?? 0) / 1000,
		switches: within.filter((s, i) => s.height !== within[i - 1]?.height).map(({ at, height }) => ({ after: (at - from) / 1000, height })),
	};
};

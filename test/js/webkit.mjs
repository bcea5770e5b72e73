// Drives WebKitGTK for the Go tests, with some of the operations of browser.mjs, through plain WebDriver. A session has one
// current window, so there is one page at a time.
//
//   node webkit.mjs WEBDRIVER_URL MINIBROWSER [ARGUMENT...]

import { writeFile } from "node:fs/promises";
import { setTimeout } from "node:timers/promises";
import { serve } from "./driver.mjs";

const [driver, binary, ...args] = process.argv.slice(2);

async function command(method, path, body) {
	const response = await fetch(driver + path, { method, body: body && JSON.stringify(body), signal: AbortSignal.timeout(90_000) });
	const { value } = await response.json();
	if (!response.ok) throw new Error(`${value.error}: ${value.message}`);
	return value;
}

const options = { binary, args: ["--automation", "--enable-mock-capture-devices=true", ...args] };
const { sessionId } = await command("POST", "/session", { capabilities: { alwaysMatch: { "webkitgtk:browserOptions": options } } });
const session = `/session/${sessionId}`;
const evaluate = ({ expression }) => command("POST", `${session}/execute/sync`, { script: `return (${expression})`, args: [] });

async function wait({ expression, limit = 60_000 }) {
	for (const end = Date.now() + limit; Date.now() < end; await setTimeout(100)) {
		const value = await evaluate({ expression });
		if (value) return value;
	}
	throw new Error("timed out");
}

serve({
	open: ({ url }) => command("POST", `${session}/url`, { url }),
	evaluate,
	wait,
	async click({ expression }) {
		const [host, part] = expression.split(" ").map((selector) => JSON.stringify(selector)); // the second is in a shadow root
		const [x, y] = await wait({ expression: `((r) => r?.width && [r.x + r.width / 2, r.y + r.height / 2].map(Math.round))(
			document.querySelector(${host})?.shadowRoot?.querySelector(${part})?.getBoundingClientRect())` });
		const actions = [{ type: "pointerMove", x, y }, { type: "pointerDown", button: 0 }, { type: "pointerUp", button: 0 }];
		await command("POST", `${session}/actions`, { actions: [{ type: "pointer", id: "mouse", actions }] });
	},
	console: () => "(WebDriver does not report it)",
	timeline: () => "(WebDriver does not report it)",
	screenshot: async ({ path }) => writeFile(path, await command("GET", `${session}/screenshot`), "base64"),
	close: () => command("POST", `${session}/url`, { url: "about:blank" }),
}, { close: () => command("DELETE", session) });

// One Chromium for all cells, driven by the Go tests as driver.mjs says.

import { readFile } from "node:fs/promises";
import { chromium } from "playwright-core";
import { ConsoleLog } from "./consolelog.mjs";
import { serve } from "./driver.mjs";

const disabledFeatures = [
	// Each window would load the pop-ups of its address bar, which takes almost two seconds of CPU time.
	"WebUIOmniboxPopup", "WebUIOmniboxAimPopup",
	// Chromium reads only the last --disable-features, so this list repeats Playwright's.
	"AimEnabled", "AvoidCorsURLLoaderRestartOnRedirect", "AvoidUnnecessaryBeforeUnloadCheckSync", "DestroyProfileOnBrowserClose",
	"HttpsFirstBalancedModeAutoEnable", "HttpsUpgrades", "LensOverlay", "MediaRouter", "NetworkTimeServiceQuerying",
	"OptimizationHints", "PaintHolding", "PreconnectToSearch", "ThirdPartyStoragePartitioning",
];

const browser = await chromium.launch({
	executablePath: process.argv[2],
	args: [
		"--enable-quic",
		"--disable-gpu", // without one Chromium emulates it, which takes more CPU time than everything under test
		`--disable-features=${disabledFeatures.join(",")}`,
		"--autoplay-policy=no-user-gesture-required",
		"--use-fake-device-for-media-stream",
		"--use-fake-ui-for-media-stream",
		// Two pages share one screen: the one behind must go on drawing.
		"--disable-background-timer-throttling",
		"--disable-backgrounding-occluded-windows",
		"--disable-renderer-backgrounding",
		...process.argv.slice(3),
	],
});

const pages = new Map();
const consoles = new Map(); // by page

const operations = {
	async open({ page, url, limit }) {
		const context = await browser.newContext({
			permissions: ["camera", "microphone"],
			ignoreHTTPSErrors: url.startsWith("https:"), // the viewer has accepted the page's certificate
		});
		const p = await context.newPage();
		pages.set(page, p);
		p.setDefaultTimeout(limit);
		const log = new ConsoleLog();
		consoles.set(page, log);
		p.on("console", (m) => log.add(`${m.type()}: ${m.text()}`));
		p.on("pageerror", (err) => log.add(`uncaught: ${err.stack}`));
		await p.goto(url);
	},
	// wait waits until the expression is true in the page, and returns its value.
	async wait({ page, expression, limit }) {
		const handle = await pages.get(page).waitForFunction(expression, undefined, { timeout: limit });
		return handle.jsonValue();
	},
	async evaluate({ page, expression }) {
		return pages.get(page).evaluate(expression);
	},
	async evaluateInWorkers({ page, expression }) {
		await Promise.all(pages.get(page).workers().map((worker) => worker.evaluate(expression)));
	},
	async console({ page }) {
		return consoles.get(page).text();
	},
	async timeline({ page }) {
		return consoles.get(page).timeline();
	},
	async reload({ page }) {
		await pages.get(page).reload();
	},
	// look changes how the page is seen: colour scheme, and width in pixels.
	async look({ page, expression, limit }) {
		const p = pages.get(page);
		await p.bringToFront(); // a page that nobody sees asks nothing
		await p.emulateMedia({ colorScheme: expression });
		await p.setViewportSize({ width: limit, height: 800 });
	},
	async click({ page, expression }) {
		await pages.get(page).click(expression); // a selector
	},
	async press({ page, expression }) {
		await pages.get(page).keyboard.press(expression); // a key
	},
	// speak is what a screen reader is given of the page.
	async speak({ page }) {
		return pages.get(page).locator("body").ariaSnapshot();
	},
	// hide minimizes the window, show brings it back. Playwright has every page believe that it is looked at, and has no
	// other way to end that.
	async hide({ page }) {
		const p = pages.get(page);
		await p._connection.toImpl(p).delegate._mainFrameSession._client.send("Emulation.setFocusEmulationEnabled", { enabled: false });
		await window(p, "minimized");
	},
	async show({ page }) {
		await window(pages.get(page), "normal");
	},
	// throttle makes the page's main thread so many times slower.
	async throttle({ page, limit }) {
		const p = pages.get(page);
		await p._connection.toImpl(p).delegate._mainFrameSession._client.send("Emulation.setCPUThrottlingRate", { rate: limit });
	},
	// memory is what all processes of the browser take, in bytes.
	async memory() {
		const session = await browser.newBrowserCDPSession();
		const { processInfo } = await session.send("SystemInfo.getProcessInfo");
		await session.detach();
		const taken = processInfo.map(({ id }) => readFile(`/proc/${id}/smaps_rollup`, "utf8").catch(() => "")); // it has ended
		return (await Promise.all(taken)).reduce((sum, text) => sum + Number(/^Pss: *(\d+)/m.exec(text)?.[1] ?? 0) * 1024, 0);
	},
	async collectGarbage({ page }) {
		await pages.get(page).requestGC();
	},
	async screenshot({ page, path }) {
		await pages.get(page).screenshot({ path, fullPage: true });
	},
	async close({ page }) {
		await pages.get(page).context().close();
		pages.delete(page);
		consoles.delete(page);
	},
};

async function window(p, windowState) {
	const session = await p.context().newCDPSession(p);
	const { windowId } = await session.send("Browser.getWindowForTarget");
	await session.send("Browser.setWindowBounds", { windowId, bounds: { windowState } });
	await session.detach();
}

serve(operations, browser);

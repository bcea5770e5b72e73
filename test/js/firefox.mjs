// Drives Firefox for the Go tests, with some of the operations of browser.mjs. Playwright needs a patched Firefox, whereas
// Puppeteer speaks WebDriver BiDi to any.

import puppeteer from "puppeteer-core";
import { ConsoleLog } from "./consolelog.mjs";
import { serve } from "./driver.mjs";

const browser = await puppeteer.launch({
	browser: "firefox",
	executablePath: process.argv[2],
	timeout: 90_000,
	protocolTimeout: 60_000, // a frozen tab never answers
	extraPrefsFirefox: { "media.navigator.streams.fake": true, "media.navigator.permission.disabled": true, "media.autoplay.default": 1 },
});

const pages = new Map();
const consoles = new Map(); // by page

serve({
	async open({ page, url }) {
		const p = await browser.newPage({ type: pages.size > 0 ? "window" : "tab" }), log = new ConsoleLog(); // a tab behind another is hidden
		pages.set(page, p);
		consoles.set(page, log);
		p.on("console", (m) => log.add(`${m.type()}: ${m.text()}`));
		p.on("pageerror", (err) => log.add(`uncaught: ${err}`));
		await p.goto(url);
	},
	wait: async ({ page, expression, limit }) => (await pages.get(page).waitForFunction(expression, { timeout: limit, polling: 100 })).jsonValue(),
	evaluate: ({ page, expression }) => pages.get(page).evaluate(expression),
	click: ({ page, expression }) => pages.get(page).click(expression.replace(" ", " >>> ")), // the selector's second part is in a shadow root
	console: ({ page }) => consoles.get(page).text(),
	timeline: ({ page }) => consoles.get(page).timeline(),
	async screenshot({ page, path }) {
		await pages.get(page).screenshot({ path });
	},
	async close({ page }) {
		await pages.get(page)?.close();
		pages.delete(page);
	},
}, browser);

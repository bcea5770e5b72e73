// The protocol between the Go tests and a browser's driver, over stdin and stdout, one JSON object a line:
// {id, op, page, ...} is answered by {id, value} or {id, error}.

import { createInterface } from "node:readline";

/** Serves operations until stdin ends, and then ends the browser and the process. */
export function serve(operations, browser) {
	async function answer(line) {
		const request = JSON.parse(line);
		try {
			const value = await operations[request.op](request);
			return { id: request.id, value };
		} catch (err) {
			return { id: request.id, error: String(err) };
		}
	}

	const lines = createInterface({ input: process.stdin });
	lines.on("line", async (line) => process.stdout.write(`${JSON.stringify(await answer(line))}\n`));
	lines.on("close", async () => {
		await browser.close();
		process.exit(0);
	});
}

// Checks bodies of requests, given as a JSON array on stdin, against CTA-5004-B. It prints each issue, and fails if there is one.

import { json } from "node:stream/consumers";
import { validateCmcdEvents } from "@svta/cml-cmcd";

for (const body of /** @type {string[]} */ (await json(process.stdin))) {
	for (const { message } of validateCmcdEvents(body).issues) {
		console.error(`${message} In: ${body}`);
		process.exitCode = 1;
	}
}

/** The messages of one page, with the times at which the driver got them. */
export class ConsoleLog {
	/** @type {{ line: string, at: Date }[]} */
	#entries = [];

	/** @param {string} line */
	add(line) {
		this.#entries.push({ line, at: new Date() });
	}

	/** Returns each message on a line. */
	text() {
		return this.#entries.map(({ line }) => line).join("\n");
	}

	/** Returns the messages with their times in UTC, as the programs' logs have them. A repeated message takes one line. */
	timeline() {
		/** @type {{ line: string, first: Date, last: Date, count: number }[]} */
		const runs = [];
		for (const { line, at } of this.#entries) {
			const run = runs.at(-1);
			if (run?.line === line) {
				run.last = at;
				run.count++;
			} else {
				runs.push({ line, first: at, last: at, count: 1 });
			}
		}
		return runs.map(({ line, first, last, count }) => {
			const repeats = count > 1 ? ` (${count} times, until ${timeOfDay(last)})` : "";
			return `${timeOfDay(first)} ${line}${repeats}`;
		}).join("\n");
	}
}

/** @param {Date} date */
function timeOfDay(date) {
	return date.toISOString().split("T")[1];
}

// The control API, as far as a player needs it.

import { Alarm } from "./chooser/alarm.js";

/** The API's answer was no. */
export class Refused extends Error {
  /** @param {number} status of HTTP @param {string} message */
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

/** How long the API may take to answer, in milliseconds. */
const PATIENCE = 10_000;

export class API {
  #url;

  /** @param {string} url of the API, such as https://api.example/ */
  constructor(url) {
    this.#url = url;
  }

  /** Gets a seat at a public stream, however long the queue is. Throws where there is none to be had. Who is in the
   * queue stays there while the API is away, or the page is hidden: the API knows the ticket.
   * @param {string} stream its id
   * @param {{ waiting?: (place: { position: number }) => void, signal?: AbortSignal }} [options] waiting: is told each
   *   time how many are in front, this viewer included
   * @returns {Promise<import("./chooser.js").Descriptor & { broadcast: string }>} */
  async admit(stream, { waiting = () => {}, signal } = {}) {
    const alarm = new Alarm();
    try {
      for (let place; ;) {
        const answer = await this.#post(`v1/play/${encodeURIComponent(stream)}/admit`, { body: place && { ticket: place.ticket }, signal }).catch((err) => {
          if (!place || signal?.aborted || (err.status < 500 && err.status !== 429)) throw err;
        });
        if (answer && !answer.waiting) return answer;
        if (answer) waiting(place = answer);
        await alarm.sleep(place.retry_ms);
      }
    } finally {
      alarm.close();
    }
  }

  /** Another token for the same seat, and where to use it. @param {string} token that is still valid
   * @returns {Promise<import("./chooser.js").Descriptor>} */
  refresh(token) {
    return this.#post("v1/tokens/refresh", { token });
  }

  /** Says how far relays are. @param {string} token
   * @param {{ id: string, rtt_ms: number, first_frame_ms?: number }[]} timings */
  async report(token, timings) {
    await this.#post("v1/measurements", { token, body: { timings } });
  }

  /** Says how often frames have stopped. An API that does not know this refuses it. @param {string} token
   * @param {{ id: string } & import("./chooser/stalls.js").Period} period id: of the relay in use */
  async reportStalls(token, period) {
    await this.#post("v1/measurements", { token, body: { timings: [], period } });
  }

  async #post(path, { token, body, signal }) {
    const late = AbortSignal.timeout(PATIENCE);
    const response = await fetch(new URL(path, this.#url), {
      method: "POST",
      headers: {
        ...(token && { Authorization: `Bearer ${token}` }),
        ...(body && { "Content-Type": "application/json" }),
      },
      body: body && JSON.stringify(body),
      signal: signal ? AbortSignal.any([signal, late]) : late,
    });
    if (response.status === 204) return null;
    const answer = await response.json().catch(() => ({})); // an error's may come from a proxy
    if (response.ok) return answer;
    throw new Refused(response.status, answer.detail ?? answer.title ?? `the API answered ${response.status}`);
  }
}

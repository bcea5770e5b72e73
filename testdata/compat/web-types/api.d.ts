/** The API's answer was no. */
export class Refused extends Error {
    /** @param {number} status of HTTP @param {string} message */
    constructor(status: number, message: string);
    status: number;
}
export class API {
    /** @param {string} url of the API, such as https://api.example/ */
    constructor(url: string);
    /** Gets a seat at a public stream, however long the queue is. Throws where there is none to be had. Who is in the
     * queue stays there while the API is away, or the page is hidden: the API knows the ticket.
     * @param {string} stream its id
     * @param {{ waiting?: (place: { position: number }) => void, signal?: AbortSignal }} [options] waiting: is told each
     *   time how many are in front, this viewer included
     * @returns {Promise<import("./chooser.js").Descriptor & { broadcast: string }>} */
    admit(stream: string, { waiting, signal }?: {
        waiting?: (place: {
            position: number;
        }) => void;
        signal?: AbortSignal;
    }): Promise<import("./chooser.js").Descriptor & {
        broadcast: string;
    }>;
    /** Another token for the same seat, and where to use it. @param {string} token that is still valid
     * @returns {Promise<import("./chooser.js").Descriptor>} */
    refresh(token: string): Promise<import("./chooser.js").Descriptor>;
    /** Says how far relays are. @param {string} token
     * @param {{ id: string, rtt_ms: number, first_frame_ms?: number }[]} timings */
    report(token: string, timings: {
        id: string;
        rtt_ms: number;
        first_frame_ms?: number;
    }[]): Promise<void>;
    /** Says how often frames have stopped. An API that does not know this refuses it. @param {string} token
     * @param {{ id: string } & import("./chooser/stalls.js").Period} period id: of the relay in use */
    reportStalls(token: string, period: {
        id: string;
    } & import("./chooser/stalls.js").Period): Promise<void>;
    #private;
}

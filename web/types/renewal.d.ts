import { Writer } from "./bytes.js";
/** Whether a relay's SETUP offers renewal. @param {import("./bytes.js").Cursor} setup its body */
export declare function offersRenewal(setup: import("./bytes.js").Cursor): boolean;
export type Ask = (request: Writer) => Promise<{
    reader: import("./bytes.js").Reader;
    finish: () => void;
}>;
/** Opens a request stream. @typedef {(request: Writer) => Promise<{ reader: import("./bytes.js").Reader, finish: () => void }>} Ask */
/** Presents a token, and resolves with the milliseconds until the session expires.
 * @param {string} token @param {Promise<boolean>} offered whether the relay offers renewal @param {Ask} ask
 * @returns {Promise<number>} Infinity: never, or unknown */
export declare function renew(token: string, offered: Promise<boolean>, ask: Ask): Promise<number>;

import { Bell } from "../broadcast.js";
import { clock as realClock } from "../chooser/clock.js";
export declare class Tokens {
    /** The token to use now; "" = none. */
    current: string;
    /** Rings when current changes. */
    bell: Bell;
    /** @param {string} token */
    set(token: string): void;
    /** Renews the current token before it expires, until signal aborts.
     * @param {Pick<import("../api.js").API, "refresh">} api @param {AbortSignal} signal
     * @param {(token: string) => void} renewed is told each new token @param {typeof realClock} [clock] */
    keepFresh(api: Pick<import("../api.js").API, "refresh">, signal: AbortSignal, renewed: (token: string) => void, clock?: typeof realClock): Promise<void>;
}

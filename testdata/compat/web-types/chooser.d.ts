/** What the API says to a viewer whom it seats.
 * @typedef {object} Descriptor
 * @property {import("./chooser/relays.js").Relay[]} relays at least one
 * @property {number} [ahead] how many of them, from the first, to connect to at once; none = all
 * @property {import("./chooser/steering.js").Steering} [steering] the order of the relays matters
 * @property {string} [token] for the relays
 * @property {number} [expires_at] when the token does, in seconds since 1970
 * @property {string} [stream] id of the stream at whose API the seat is
 * @property {string} [relay_cert_sha256] hashes of certificates to trust, in hex, separated by commas */
/** @typedef {object} Options
 * @property {(link: Link) => unknown} play plays over a link until its signal aborts; a promise that rejects gives
 *   the link up. A second call can come while the first still plays: show the frames that are newer
 * @property {{ refresh(token: string): Promise<Descriptor>, report(token: string, timings: object[]): Promise<void>,
 *   reportStalls?(token: string, period: object): Promise<void>,
 *   admit?(stream: string, options: object): Promise<Descriptor> }} [api] where tokens are renewed and timings sent; none = neither
 * @property {() => Promise<Descriptor>} [seat] gets another seat for a page that has lost its own while it slept or was
 *   cut off. By default the API admits it to the same stream, if that is public
 * @property {(url: string) => string} [webSocket] a relay's URL for WebSockets; "" = none. By default the same with
 *   wss; where relay_cert_sha256 says that browsers do not trust that, also ws, on this machine or from a page that came
 *   by http itself */
export class Chooser extends EventTarget {
    /** @param {Descriptor} descriptor @param {Options} options */
    constructor(descriptor: Descriptor, options: Options);
    /** The relay in use and its region, and the round trip to each relay by URL, in milliseconds. */
    get stats(): {
        relay: string;
        region: string;
        rtt: Record<string, number>;
    };
    /** The relays as the API listed them last. */
    get relays(): import("./chooser/relays.js").Relay[];
    /** Connects and stays connected until close. Throws when the API says that the seat is gone, unless that came of the
     * page's own absence: then it takes another. */
    run(): Promise<void>;
    /** Ends all sessions. */
    close(): void;
    #private;
}
/**
 * What the API says to a viewer whom it seats.
 */
export type Descriptor = {
    /**
     * at least one
     */
    relays: import("./chooser/relays.js").Relay[];
    /**
     * how many of them, from the first, to connect to at once; none = all
     */
    ahead?: number;
    /**
     * the order of the relays matters
     */
    steering?: import("./chooser/steering.js").Steering;
    /**
     * for the relays
     */
    token?: string;
    /**
     * when the token does, in seconds since 1970
     */
    expires_at?: number;
    /**
     * id of the stream at whose API the seat is
     */
    stream?: string;
    /**
     * hashes of certificates to trust, in hex, separated by commas
     */
    relay_cert_sha256?: string;
};
export type Options = {
    /**
     * plays over a link until its signal aborts; a promise that rejects gives
     * the link up. A second call can come while the first still plays: show the frames that are newer
     */
    play: (link: Link) => unknown;
    /**
     * where tokens are renewed and timings sent; none = neither
     */
    api?: {
        refresh(token: string): Promise<Descriptor>;
        report(token: string, timings: object[]): Promise<void>;
        reportStalls?(token: string, period: object): Promise<void>;
        admit?(stream: string, options: object): Promise<Descriptor>;
    };
    /**
     * gets another seat for a page that has lost its own while it slept or was
     * cut off. By default the API admits it to the same stream, if that is public
     */
    seat?: () => Promise<Descriptor>;
    /**
     * a relay's URL for WebSockets; "" = none. By default the same with
     * wss; where relay_cert_sha256 says that browsers do not trust that, also ws, on this machine or from a page that came
     * by http itself
     */
    webSocket?: (url: string) => string;
};
import { Link } from "./chooser/link.js";

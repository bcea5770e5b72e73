import { Pass } from "./pass.js";
export type Link = import("../chooser/link.js").Link;
export type Options = {
    /**
     * of the element
     */
    attribute: (name: string) => string | null;
    /**
     * the element's property
     */
    webSocket: () => ((url: string) => string) | undefined;
    /**
     * for the control API
     */
    pass?: Pass;
    play: (link: Link, broadcast: string) => Promise<void>;
    /**
     * is called after each change
     */
    tell: (type: "relay" | "waiting" | "refused" | "token", detail: any) => void;
};
/** @typedef {import("../chooser/link.js").Link} Link */
/** @typedef {object} Options
 * @property {(name: string) => string | null} attribute of the element
 * @property {() => ((url: string) => string) | undefined} webSocket the element's property
 * @property {Pass} [pass] for the control API
 * @property {(link: Link, broadcast: string) => Promise<void>} play
 * @property {(type: "relay" | "waiting" | "refused" | "token", detail: any) => void} tell is called after each change */
export declare class Seat {
    #private;
    /** The URL of the relay in use, and the name of the broadcast. */
    relay: string;
    name: string;
    /** The URL of the stream's thumbnail; "" = the control API has named none. */
    thumbnail: string;
    /** Where the player reports; null = it has no seat from an API that takes reports. @type {import("./cmcd.js").Target | null} */
    reports: import("./cmcd.js").Target | null;
    /** @type {import("./state.js").Obstacle | null} */
    obstacle: import("./state.js").Obstacle | null;
    /** @type {import("./state.js").Denial | null} */
    denial: import("./state.js").Denial | null;
    /** The place in the queue, and why there is no seat. */
    position: number;
    reason: string;
    /** Whether the token has lasted until the end that no renewal passes, and is no longer accepted. */
    accessEnded: boolean;
    /** @param {Options} options */
    constructor(options: Options);
    /** The newest session, and when it began; null: there is none. */
    get session(): {
        transport: WebTransport;
        since: number;
    };
    /** The page's token, or its newest successor; "" = the page has given none. */
    get token(): any;
    get relays(): import("../chooser/relays.js").Relay[];
    /** Takes a seat and plays, again and again, until close. */
    run(): Promise<void>;
    /** Goes on with another token in the open session. Returns false if it takes a new seat. @param {Pass} pass */
    adopt(pass: Pass): boolean;
    close(): void;
    /** Asks the relay of src why nothing comes, unless it was asked a moment ago. */
    explain(): Promise<void>;
    /** @param {string} stream its id */
    reportsURL(stream: string): string;
}

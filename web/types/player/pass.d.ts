export type Descriptor = import("../chooser.js").Descriptor & {
    broadcast: string;
};
export type API = Pick<import("../api.js").API, "admit" | "refresh">;
export declare class Pass {
    #private;
    /** The token that lasts longest; "" = the page has given none. */
    token: any;
    /** @param {string} token @param {Descriptor | null} [descriptor] that the token came in */
    constructor(token: string, descriptor?: Descriptor | null);
    /** Returns the token's seat. If there is no token, or it is of no use for the stream, it takes a public seat.
     * @param {API} api @param {string} stream its id; "" = that of the token
     * @param {Parameters<API["admit"]>[1]} options @returns {Promise<Descriptor>} */
    seat(api: API, stream: string, options: Parameters<API["admit"]>[1]): Promise<Descriptor>;
    /** Takes a renewal, unless the page's token outlasts it. Returns whether it did. @param {string} token */
    keep(token: string): boolean;
}

export type Keys = Record<string, string | number | boolean | undefined>;
export type Target = {
    url: string;
    token: string;
};
/** @typedef {Record<string, string | number | boolean | undefined>} Keys */
/** Where a player reports, and with which token; "" = none. @typedef {{ url: string, token: string }} Target */
/** Writes a report as a dictionary of RFC 8941, in the order of its keys. Strings have to be printable ASCII. @param {Keys} keys */
export declare function encode(keys: Keys): string;
/** The reports of one session id. */
export declare class Outbox {
    #private;
    /** @param {Keys} keys */
    add(keys: Keys): void;
    /** Sends what waits, if a request is due. What does not arrive is sent again.
     * @param {number} now @param {Target} target @param {boolean} [leaving] the page may not run again, so it cannot wait */
    send(now: number, { url, token }: Target, leaving?: boolean): Promise<void>;
}

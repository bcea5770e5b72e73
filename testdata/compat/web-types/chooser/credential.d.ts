/** In how many milliseconds to renew a token that has just come. Its own times say how long it lives; the
 * clock of this machine, which may be wrong, can only shorten that.
 * @param {{ token?: string, expires_at?: number }} descriptor expires_at: in seconds since 1970
 * @param {number} wall milliseconds since 1970 @returns {number} Infinity: never */
export function renewIn({ token, expires_at }: {
    token?: string;
    expires_at?: number;
}, wall: number): number;
/** What a JWT says, unverified: that is the relay's business. @returns {{ iat?: number, exp?: number }} */
export function claims(token: any): {
    iat?: number;
    exp?: number;
};
/** A relay's URL with the token in it. @param {string} url @param {string} [token] */
export function withToken(url: string, token?: string): string;
/** Lets the SETUP that a client will write on a transport carry the token, whichever client that is.
 * @param {WebTransport} transport that speaks moq-lite-05, before its first stream
 * @param {string} url of the relay @param {string} [token] */
export function present(transport: WebTransport, url: string, token?: string): void;
/** Lets that SETUP carry the path and query of a URL, which relays prefer to those that were dialled.
 * @param {Pick<WebTransport, "createUnidirectionalStream">} transport @param {string} url */
export function setPath(transport: Pick<WebTransport, "createUnidirectionalStream">, url: string): void;
/** Adds a path to a SETUP stream's bytes. null: they are not complete.
 * @param {Uint8Array} bytes @param {string} path */
export function insertPath(bytes: Uint8Array, path: string): Uint8Array<ArrayBufferLike>;

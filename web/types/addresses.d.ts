export type Config = {
    port?: string;
    sockets?: boolean;
    certificate?: string;
    ingest?: string[];
};
/** What the relay says of itself, in config.json.
 * @typedef {{ port?: string, sockets?: boolean, certificate?: string, ingest?: string[] }} Config */
/** The broadcast and the token that an address names: /#cam.hang, /?jwt=TOKEN or /#cam.hang?jwt=TOKEN, which servers and their
 * logs do not see. @param {{ search: string, hash: string }} location */
export declare function visit({ search, hash }: {
    search: string;
    hash: string;
}): {
    name: string;
    token: string;
};
/** Where sessions connect. @param {{ protocol: string, hostname: string, port: string, origin: string }} location of the page @param {Config} config */
export declare function relayOf({ hostname, port, origin }: {
    protocol: string;
    hostname: string;
    port: string;
    origin: string;
}, config: Config): string;
/** The address of a broadcast for our elements. @param {string} relay @param {string} name */
export declare function sourceOf(relay: string, name: string): string;
export type Line = {
    label: string;
    text: string;
};
/** A line to copy, or two where an encoder has two fields. @typedef {{ label: string, text: string }} Line */
/** The lines that publish a broadcast.
 * @param {string} relay @param {Config} config @param {string} name @param {boolean} token whether the relay wants one: it is not shown
 * @returns {Line[]} */
export declare function linesOf(relay: string, { certificate, ingest }: Config, name: string, token: boolean): Line[];
/** The link to a broadcast on the relay's page, and the HTML that plays it on another.
 * @param {string} origin of the page @param {string} relay @param {Config} config @param {string} name
 * @param {boolean} token whether the relay wants one: it is not shown @returns {Line[]} */
export declare function sharesOf(origin: string, relay: string, { certificate }: Config, name: string, token: boolean): Line[];

export type Pair = import("./sei.js").Pair;
/** The channel on which a pair starts captions; "" = none. @param {Pair} pair */
export declare const startedChannel: (pair: Pair) => string;
/** The channels that a catalog declares in MSF's field "accessibility", with their languages; "" = unknown. The value is
 * "CC1=eng;CC3=spa", or only languages (SCTE 214-1), which name no channel.
 * @param {unknown} accessibility @returns {[string, string][]} */
export declare function declaredChannels(accessibility: unknown): [string, string][];
/** Returns a filter for all pairs, in order, that passes one channel's captions. A field also carries a text service and programme
 * data (XDS), which the library would show as captions, as it would the rest of a caption that began before the viewer came.
 * @param {string} channel @returns {(pair: Pair) => boolean} */
export declare function channelFilter(channel: string): (pair: Pair) => boolean;

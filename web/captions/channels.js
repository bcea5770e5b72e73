// The four caption channels of CEA-608: which of them a broadcast has, and which pairs belong to each.

/** @typedef {import("./sei.js").Pair} Pair */

/** The second bytes of commands: those that choose a caption style (RCL, RU2 to RU4, RDC), those that change to the text service
 * (TR, RTD), and those that act on captions even then (EDM, ENM, EOC). */
const STYLE = [0x20, 0x25, 0x26, 0x27, 0x29], TEXT = [0x2a, 0x2b], MEMORY = [0x2c, 0x2e, 0x2f];

/** @param {Pair} pair @param {number[]} commands */
const isCommand = ([, first, second], commands) => (first & 0x76) === 0x14 && commands.includes(second);

/** @param {Pair} pair a control code */
const channelOf = ([field, first]) => `CC${1 + 2 * field + (first >> 3 & 1)}`;

/** The channel on which a pair starts captions; "" = none. @param {Pair} pair */
export const startedChannel = (pair) => (isCommand(pair, STYLE) ? channelOf(pair) : "");

/** The channels that a catalog declares in MSF's field "accessibility", with their languages; "" = unknown. The value is
 * "CC1=eng;CC3=spa", or only languages (SCTE 214-1), which name no channel.
 * @param {unknown} accessibility @returns {[string, string][]} */
export function declaredChannels(accessibility) {
  const value = Array.isArray(accessibility) && accessibility.find((a) => a?.scheme === "urn:scte:dash:cc:cea-608:2015")?.value;
  if (typeof value !== "string") return [];
  return value.split(";", 4).flatMap((entry) => {
    const [, channel, language = ""] = /^(CC[1-4])(?:=([a-zA-Z0-9-]{2,35}))?$/.exec(entry.trim()) ?? [];
    return channel ? [[channel, language === "und" ? "" : language]] : [];
  });
}

/** Returns a filter for all pairs, in order, that passes one channel's captions. A field also carries a text service and programme
 * data (XDS), which the library would show as captions, as it would the rest of a caption that began before the viewer came.
 * @param {string} channel @returns {(pair: Pair) => boolean} */
export function channelFilter(channel) {
  const ownField = channel < "CC3" ? 0 : 1;
  let addressed = false, captioning = false;
  return (pair) => {
    const [field, first] = pair;
    if (field !== ownField) return false;
    if (first > 0 && first < 0x20) addressed = first >= 0x10 && channelOf(pair) === channel;
    if (!addressed) return false;
    captioning = isCommand(pair, STYLE) || captioning && !isCommand(pair, TEXT);
    return captioning || isCommand(pair, MEMORY);
  };
}

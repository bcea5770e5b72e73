// The text of the player's details.

/** @param {number | null} value */
const ms = (value) => (value === null ? "unknown" : `${Math.round(value)} ms`);

/** @param {{ latency: number | null, behind: number, frames: number, relay: string, transport: string, bitrate: number }} stats
 * @param {import("../media/catalog.js").Rendition} [video] */
export function factsOf(stats, video) {
  return [
    `latency        ${ms(stats.latency)}`,
    `behind newest  ${ms(stats.behind)}`,
    `frames shown   ${stats.frames}`,
    `picture        ${video ? `${video.codec}, ${video.width}×${video.height}` : "–"}`,
    `relay          ${stats.relay.split("?")[0] || "–"}`, // a query may hold a token
    `transport      ${stats.transport || "–"}`,
    `bitrate        ${Math.round(stats.bitrate / 1000)} kbit/s`,
  ].join("\n");
}

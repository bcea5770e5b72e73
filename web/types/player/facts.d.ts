/** @param {{ latency: number | null, behind: number, frames: number, relay: string, transport: string, bitrate: number }} stats
 * @param {import("../media/catalog.js").Rendition} [video] */
export declare function factsOf(stats: {
    latency: number | null;
    behind: number;
    frames: number;
    relay: string;
    transport: string;
    bitrate: number;
}, video?: import("../media/catalog.js").Rendition): string;

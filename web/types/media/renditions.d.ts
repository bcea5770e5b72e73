export type Rendition = import("./catalog.js").Rendition;
export type Catalog = import("./catalogs.js").Catalog;
/** @typedef {import("./catalog.js").Rendition} Rendition */
/** @typedef {import("./catalogs.js").Catalog} Catalog */
/** The broadcast that has a rendition's track. In hang a reference resolves like a relative URL, and one that leads above the
 * root names nothing: then this throws. @param {Rendition} rendition @param {string} source the broadcast that is played */
export declare function broadcastOf({ broadcast, track }: Rendition, source: string): string;
export declare class Renditions {
    #private;
    source: Catalog;
    transcoded: Catalog | null;
    /** Codecs that the browser does not decode. */
    rejected: Set<string>;
    /** Those of a kind, video the best first. If all have failed, they are all there is. @param {number} now @param {"video" | "audio"} kind */
    list(now: number, kind: "video" | "audio"): import("./catalog.js").Rendition[];
    /** A rendition that the browser has refused stays chosen if there is no other, but is not subscribed to.
     * @param {Rendition} rendition */
    decodes({ codec }: Rendition): boolean;
    /** The lowest video that the publisher sends itself. */
    get original(): import("./catalog.js").Rendition;
    /** Whether the video or the audio can be decoded only as a transcoder makes it. */
    get substituted(): boolean;
    /** A rendition cannot be received, so neither can the others of its broadcast. @param {number} now @param {Rendition} rendition */
    failed(now: number, { kind, name, broadcast, track }: Rendition): void;
    /** Another session may have other rights and routes. */
    forgetFailures(): void;
}

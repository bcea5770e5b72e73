export type Span = {
    /**
     * its place in the timeline
     */
    number: number;
    run: string;
    /**
     * a timestamp of the run
     */
    from: number;
    /**
     * the same, not included; Infinity while the run is on the air
     */
    to: number;
    /**
     * from the run's timestamps to positions in the timeline
     */
    shift: number;
};
export type Listing = {
    id: string;
    newest: string;
    spans: Span[];
    pages: number[];
};
/** @typedef {object} Span
 * @property {number} number its place in the timeline
 * @property {string} run
 * @property {number} from a timestamp of the run
 * @property {number} to the same, not included; Infinity while the run is on the air
 * @property {number} shift from the run's timestamps to positions in the timeline */
/** newest: the run that was on the air last, which may belong to a later timeline. pages: the numbers of those with earlier spans.
 * @typedef {{ id: string, newest: string, spans: Span[], pages: number[] }} Listing */
/** Spans that are malformed or out of order are left out. @param {any} json @returns {Listing | null} null: it has no span */
export declare function readListing(json: any): Listing | null;
/** All that is recorded of a run, as a timeline of its own. @param {string} run @returns {Listing} */
export declare function wholeRun(run: string): Listing;
/** Joins the listings of a timeline with its pages. A page does not grow, so each is read once. */
export declare class AllSpans {
    #private;
    /** In order. There are none until the first pages have come, which say where the timeline begins. @type {Span[]} */
    spans: Span[];
    /** @param {Listing | null} listing @param {(number: number) => Span[] | undefined} read returns a page once it has come */
    update(listing: Listing | null, read: (number: number) => Span[] | undefined): void;
}

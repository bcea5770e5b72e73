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
};
/** @typedef {object} Span
 * @property {number} number its place in the timeline
 * @property {string} run
 * @property {number} from a timestamp of the run
 * @property {number} to the same, not included; Infinity while the run is on the air
 * @property {number} shift from the run's timestamps to positions in the timeline */
/** newest: the run that was on the air last, which may belong to a later timeline.
 * @typedef {{ id: string, newest: string, spans: Span[] }} Listing */
/** Spans that are malformed or out of order are left out. @param {any} json @returns {Listing | null} null: it has no span */
export declare function readListing(json: any): Listing | null;
/** All that is recorded of a run, as a timeline of its own. @param {string} run @returns {Listing} */
export declare function wholeRun(run: string): Listing;

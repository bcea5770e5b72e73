export class Decoder {
    /** @param {new (field: number, first: any, second: any) => any} Parser the library's Cta608Parser @param {string} channel */
    constructor(Parser: new (field: number, first: any, second: any) => any, channel: string);
    /** The timestamp up to which it has decoded, in milliseconds. */
    position: number;
    /** Decodes up to a timestamp, and returns what is shown then. @param {import("./history.js").History} history @param {number} pts */
    advance(history: import("./history.js").History, pts: number): Line[];
    #private;
}
/**
 * A line of text, and where it begins in the grid of 15 rows and 32 columns.
 */
export type Line = {
    row: number;
    column: number;
    text: string;
};

export type Line = {
    row: number;
    column: number;
    text: string;
};
export declare class Decoder {
    #private;
    /** The timestamp up to which it has decoded, in milliseconds. */
    position: number;
    /** @param {new (field: number, first: any, second: any) => any} Parser the library's Cta608Parser @param {string} channel */
    constructor(Parser: new (field: number, first: any, second: any) => any, channel: string);
    /** Decodes up to a timestamp, and returns what is shown then. @param {import("./history.js").History} history @param {number} pts */
    advance(history: import("./history.js").History, pts: number): Line[];
}

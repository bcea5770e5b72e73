/** The grid of CEA-608 has 15 rows of 32 columns, and takes 80 % of the picture's height. It stays clear of the controls while they are shown. */
export declare const overlayStyle: () => CSSStyleSheet;
export declare class Overlay {
    #private;
    element: HTMLDivElement;
    /** @param {number[]} size of the picture; zeros = unknown */
    fit([width, height]: number[]): void;
    /** Empty rows share the room that is left, so lines never overlap, whatever their font. @param {import("./decoder.js").Line[]} lines */
    draw(lines: import("./decoder.js").Line[]): void;
}

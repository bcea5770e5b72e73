export declare class Anchor {
    #private;
    /** From the device's clock to the other. */
    offset: number;
    /** When something was taken, at the earliest. @param {number} stamp by the device @param {number} now by the other clock */
    place(stamp: number, now: number): number;
}

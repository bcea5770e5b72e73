export declare class Thumbnail {
    #private;
    /** @param {() => void} changed is called when a thumbnail has loaded @param {() => HTMLImageElement} [makeImage] */
    constructor(changed: () => void, makeImage?: () => HTMLImageElement);
    /** Returns the URL to show: "" until the image has loaded, and for good if it fails. An address is requested once, and
     * another one or "" cancels that request.
     * @param {string} address of the thumbnail; "" = none is wanted now */
    show(address: string): string;
}

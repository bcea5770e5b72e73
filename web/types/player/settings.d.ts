export type Offer = {
    name: string;
    choices: string[];
    chosen: number;
};
/** What can be chosen in a row; no choices hide it. @typedef {{ name: string, choices: string[], chosen: number }} Offer */
export declare class Settings {
    #private;
    button: HTMLButtonElement;
    panel: HTMLDivElement;
    /** @param {Record<string, (index: number) => void>} actions by the id of each row */
    constructor(actions: Record<string, (index: number) => void>);
    get open(): boolean;
    set open(open: boolean);
    /** Closes the panel at Escape, and at a click elsewhere. @param {Event} event */
    dismiss(event: Event): void;
    /** A list that is open is left alone while nothing changes. @param {Record<string, Offer>} offers by id */
    show(offers: Record<string, Offer>): void;
}
/** Names video renditions by their shorter side, and by their bitrate where that is not enough.
 * @param {import("../media/catalog.js").Rendition[]} renditions */
export declare function videoLabels(renditions: import("../media/catalog.js").Rendition[]): string[];

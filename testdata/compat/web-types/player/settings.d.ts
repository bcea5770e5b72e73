/** Names video renditions by their shorter side, and by their bitrate where that is not enough.
 * @param {import("../media/catalog.js").Rendition[]} renditions */
export function videoLabels(renditions: import("../media/catalog.js").Rendition[]): string[];
/** What can be chosen in a row; no choices hide it. @typedef {{ name: string, choices: string[], chosen: number }} Offer */
export class Settings {
    /** @param {Record<string, (index: number) => void>} actions by the id of each row */
    constructor(actions: Record<string, (index: number) => void>);
    button: HTMLButtonElement;
    panel: HTMLDivElement;
    set open(open: boolean);
    get open(): boolean;
    /** Closes the panel at Escape, and at a click elsewhere. @param {Event} event */
    dismiss(event: Event): void;
    /** A list that is open is left alone while nothing changes. @param {Record<string, Offer>} offers by id */
    show(offers: Record<string, Offer>): void;
    #private;
}
/**
 * What can be chosen in a row; no choices hide it.
 */
export type Offer = {
    name: string;
    choices: string[];
    chosen: number;
};

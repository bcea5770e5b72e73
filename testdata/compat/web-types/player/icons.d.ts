/** @typedef {keyof typeof OUTLINES} Icon */
/** Shows an icon at the start of a button. @param {Element} button @param {Icon} name */
export function setIcon(button: Element, name: Icon): void;
export type Icon = keyof typeof OUTLINES;
declare namespace OUTLINES {
    let play: string;
    let pause: string;
    let sound: string;
    let mute: string;
    let details: string;
    let settings: string;
    let float: string;
    let enlarge: string;
    let shrink: string;
}
export {};

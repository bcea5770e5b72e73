declare const OUTLINES: {
    play: string;
    pause: string;
    sound: string;
    mute: string;
    details: string;
    settings: string;
    float: string;
    enlarge: string;
    shrink: string;
};
export type Icon = keyof typeof OUTLINES;
/** @typedef {keyof typeof OUTLINES} Icon */
/** Shows an icon at the start of a button. @param {Element} button @param {Icon} name */
export declare function setIcon(button: Element, name: Icon): void;
export {};

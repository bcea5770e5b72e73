export declare class CaptionTrack {
    #private;
    element: any;
    /** @param {string} id @param {string} label @param {string} language */
    constructor(id: string, label: string, language: string);
    get track(): any;
    /** Ends the active cue and starts another, if the text has changed. @param {string} text "" = none @param {number} seconds */
    show(text: string, seconds: number): void;
}

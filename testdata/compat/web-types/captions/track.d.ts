export class CaptionTrack {
    /** @param {string} id @param {string} label @param {string} language */
    constructor(id: string, label: string, language: string);
    element: HTMLTrackElement;
    get track(): TextTrack;
    /** Ends the active cue and starts another, if the text has changed. @param {string} text "" = none @param {number} seconds */
    show(text: string, seconds: number): void;
    #private;
}

export type VideoRendition = Readonly<{
    id: string;
    width: number;
    height: number;
    bitrate: number;
    codec: string;
}> & {
    selected: boolean;
};
export type AudioTrack = Readonly<{
    id: string;
    kind: string;
    label: string;
    language: string;
}> & {
    enabled: boolean;
};
export type Handler = ((event: Event) => void) | null;
export type List<Entry> = EventTarget & Iterable<Entry> & {
    readonly length: number;
    readonly [index: number]: Entry;
    onchange: Handler;
};
export type VideoRenditionList = List<VideoRendition> & {
    selectedIndex: number;
    readonly activeIndex: number;
    getRenditionById(id: string): VideoRendition | null;
    onaddrendition: Handler;
    onremoverendition: Handler;
};
export type AudioTrackList = List<AudioTrack> & {
    getTrackById(id: string): AudioTrack | null;
    onaddtrack: Handler;
    onremovetrack: Handler;
};
export type Choices = {
    list: import("../media/catalog.js").Rendition[];
    now: number;
};
/** @typedef {Readonly<{ id: string, width: number, height: number, bitrate: number, codec: string }> & { selected: boolean }} VideoRendition */
/** @typedef {Readonly<{ id: string, kind: string, label: string, language: string }> & { enabled: boolean }} AudioTrack */
/** @typedef {((event: Event) => void) | null} Handler */
/** @template Entry
 * @typedef {EventTarget & Iterable<Entry> & { readonly length: number, readonly [index: number]: Entry, onchange: Handler }} List */
/** selectedIndex: the viewer's choice, -1 = automatic; activeIndex: the one that plays, -1 = none.
 * @typedef {List<VideoRendition> & { selectedIndex: number, readonly activeIndex: number, getRenditionById(id: string): VideoRendition | null,
 *   onaddrendition: Handler, onremoverendition: Handler }} VideoRenditionList */
/** @typedef {List<AudioTrack> & { getTrackById(id: string): AudioTrack | null, onaddtrack: Handler, onremovetrack: Handler }} AudioTrackList */
/** The renditions of a kind, and the index of the one that plays. @typedef {{ list: import("../media/catalog.js").Rendition[], now: number }} Choices */
/** @type {Choices} */
export declare const NO_CHOICES: Choices;
export declare class TrackLists {
    #private;
    /** @param {{ selectRendition: (index: number) => void, selectAudio: (name: string) => void }} actions index: -1 = automatic */
    constructor({ selectRendition, selectAudio }: {
        selectRendition: (index: number) => void;
        selectAudio: (name: string) => void;
    });
    /** @returns {VideoRenditionList} */
    get videoRenditions(): VideoRenditionList;
    /** @returns {AudioTrackList} */
    get audioTracks(): AudioTrackList;
    /** @param {{ video: Choices, audio: Choices, selected: number }} offer selected: the video rendition that the viewer has chosen */
    update({ video, audio, selected }: {
        video: Choices;
        audio: Choices;
        selected: number;
    }): void;
}

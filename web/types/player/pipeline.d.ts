import { NativeHLS } from "./hls.js";
import { Reporter } from "./reporter.js";
/** The statistics before anything has played. */
export declare const NO_STATS: {
    latency: any;
    behind: number;
    frames: number;
    relay: string;
    transport: string;
    bitrate: number;
    playing: boolean;
    sound: boolean;
    quality: number;
    hidden: boolean;
};
export type Pass = import("./pass.js").Pass;
export type Words = import("./words.js").Words;
export type Options = {
    /**
     * of the element
     */
    attribute: (name: string) => string | null;
    /**
     * the element's property
     */
    webSocket: () => ((url: string) => string) | undefined;
    /**
     * the credential to begin with
     */
    pass: Pass;
    /**
     * outlasts the pipeline
     */
    timed: import("./timed.js").Timed;
    /**
     * asks for an update
     */
    changed: () => void;
    /**
     * asks for a new pipeline
     */
    restart: () => void;
    /**
     * passes an event of the seat to the page
     */
    tell: (type: string, detail: unknown) => void;
};
/** @typedef {import("./pass.js").Pass} Pass */
/** @typedef {import("./words.js").Words} Words */
/** @typedef {object} Options
 * @property {(name: string) => string | null} attribute of the element
 * @property {() => ((url: string) => string) | undefined} webSocket the element's property
 * @property {Pass} pass the credential to begin with
 * @property {import("./timed.js").Timed} timed outlasts the pipeline
 * @property {() => void} changed asks for an update
 * @property {() => void} restart asks for a new pipeline
 * @property {(type: string, detail: unknown) => void} tell passes an event of the seat to the page */
export declare class Pipeline {
    #private;
    screen: any;
    seat: any;
    reporter: Reporter;
    /** Plays in place of the screen, which is closed then. @type {NativeHLS | null} */
    hls: NativeHLS | null;
    /** The name of what the screen plays; "" = it has had no session. */
    name: string;
    closed: boolean;
    /** @param {{ canvas: HTMLCanvasElement, video: HTMLVideoElement }} surfaces @param {Options} options */
    constructor(surfaces: {
        canvas: HTMLCanvasElement;
        video: HTMLVideoElement;
    }, options: Options);
    /** Connects, and plays until close. */
    start(): void;
    /** Goes on with another credential: in the open session, or else with a new seat. @param {Pass} pass */
    renew(pass: Pass): void;
    close(): void;
    /** What shows video and plays audio. */
    get output(): any;
    /** What pauses and seeks. */
    get deck(): any;
    /** The video rendition that plays, if that is known. */
    get rendition(): any;
    get hasVideo(): boolean;
    /** A browser that plays HLS does not say. */
    get hasAudio(): boolean;
    /** Whether the video element plays the video, or could. */
    get fitsVideoElement(): any;
    /** Whether the player has paused the video element to wait for media. */
    get waiting(): any;
    get usesWebAudio(): any;
    /** What a page can choose from, and the video rendition that it has chosen. A browser that plays HLS chooses by itself. */
    get offer(): {
        video: any;
        audio: any;
        selected: any;
    };
    /** Whether nobody can see the player. Video then stops, if the engine can play without it. */
    get hidden(): boolean;
    set hidden(hidden: boolean);
    /** Whether there is no frame to show: before the first, and after the end. */
    get blank(): boolean;
    /** The URL of the stream's thumbnail, until the first frame; "" = none. */
    get thumbnail(): any;
    get audible(): any;
    /** @param {number} volume 0 to 1 */
    set volume(volume: number);
    /** @param {boolean} paused */
    set paused(paused: boolean);
    get stats(): {
        latency: any;
        behind: any;
        frames: any;
        relay: any;
        transport: string;
        bitrate: any;
        playing: any;
        sound: any;
        quality: any;
        hidden: boolean;
    };
    /** Returns the state, after it has changed to HLS or asked for a restart if that is due. @param {number} now
     * @param {{ chosen: boolean, played: boolean }} facts the page names a broadcast; media has come before */
    update(now: number, facts: {
        chosen: boolean;
        played: boolean;
    }): import("./state.js").State;
    /** The state in words. @param {Words} words */
    describe(words: Words): string;
    /** What the controls show of tracks, their faults, and recordings. @param {Words} words */
    tracks(words: Words): {
        blocked: boolean;
        silent: any;
        qualities: string[];
        quality: any;
        slow: any;
        audioOnly: any;
        offered: any;
        missesLive: any;
        recorded: boolean;
        resumedLive: any;
        audioTracks: string[];
        audioTrack: any;
    };
    /** @param {number} index of a rendition; -1 = automatic; the one after the last = audio alone */
    chooseQuality(index: number): void;
}

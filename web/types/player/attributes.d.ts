import { BaseElement } from "../element.js";
export declare class PlayerAttributes extends BaseElement {
    get src(): string;
    set src(value: string);
    get also(): string;
    set also(value: string);
    get api(): string;
    set api(value: string);
    get stream(): string;
    set stream(value: string);
    get token(): string;
    set token(value: string);
    get certificate(): string;
    set certificate(value: string);
    get websocket(): string;
    set websocket(value: string);
    get run(): string;
    set run(value: string);
    get hls(): string;
    set hls(value: string);
    get poster(): string;
    set poster(value: string);
    get muted(): boolean;
    set muted(value: boolean);
    /** From 0 to 1. */
    get volume(): number;
    set volume(value: number);
    /** Seconds of a live broadcast to buffer at least, up to 5: more latency, fewer interruptions. 0 = as little as the line allows. */
    get buffer(): number;
    set buffer(value: number);
    /** Whether the player shows its own controls. @returns {boolean} */
    get controls(): boolean;
    /** @param {boolean | "none"} value */
    set controls(value: boolean | "none");
    /** Whether a source plays as soon as it is loaded. Unlike a video element's, it is on by default. @returns {boolean} */
    get autoplay(): boolean;
    /** @param {boolean | "none"} value */
    set autoplay(value: boolean | "none");
    /** Whether the player uses the page's media session while it is audible. @returns {boolean} */
    get mediasession(): boolean;
    /** @param {boolean | "none"} value */
    set mediasession(value: boolean | "none");
}

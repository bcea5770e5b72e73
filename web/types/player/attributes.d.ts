export class PlayerAttributes extends HTMLElement {
    set src(value: string);
    get src(): string;
    set also(value: string);
    get also(): string;
    set api(value: string);
    get api(): string;
    set stream(value: string);
    get stream(): string;
    set token(value: string);
    get token(): string;
    set certificate(value: string);
    get certificate(): string;
    set websocket(value: string);
    get websocket(): string;
    set run(value: string);
    get run(): string;
    set hls(value: string);
    get hls(): string;
    set poster(value: string);
    get poster(): string;
    set muted(value: boolean);
    get muted(): boolean;
    set volume(value: number);
    /** From 0 to 1. */
    get volume(): number;
    set buffer(value: number);
    /** Seconds of a live broadcast to buffer at least, up to 5: more latency, fewer interruptions. 0 = as little as the line allows. */
    get buffer(): number;
    /** @param {boolean | "none"} value */
    set controls(value: boolean | "none");
    /** Whether the player shows its own controls. @returns {boolean} */
    get controls(): boolean;
    /** @param {boolean | "none"} value */
    set autoplay(value: boolean | "none");
    /** Whether a source plays as soon as it is loaded. Unlike a video element's, it is on by default. @returns {boolean} */
    get autoplay(): boolean;
    /** @param {boolean | "none"} value */
    set mediasession(value: boolean | "none");
    /** Whether the player uses the page's media session while it is audible. @returns {boolean} */
    get mediasession(): boolean;
}

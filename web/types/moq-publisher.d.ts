import { BaseElement } from "./element.js";
export declare class MoqPublisher extends BaseElement {
    #private;
    static observedAttributes: string[];
    constructor();
    connectedCallback(): void;
    disconnectedCallback(): void;
    /** @param {string} name @param {string | null} before @param {string | null} now */
    attributeChangedCallback(name: string, before: string | null, now: string | null): void;
    get src(): string;
    set src(value: string);
    get also(): string;
    set also(value: string);
    get token(): string;
    set token(value: string);
    get api(): string;
    set api(value: string);
    get certificate(): string;
    set certificate(value: string);
    get camera(): string;
    set camera(value: string);
    get microphone(): string;
    set microphone(value: string);
    get facing(): string;
    set facing(value: string);
    /** What an engineer asks about: pictures encoded and left out, the transport ("" = not connected). */
    get stats(): {
        pictures: any;
        dropped: any;
        sound: boolean;
        transport: string;
    };
    /** The timestamp that a frame captured now gets, in seconds; null = no video is being published.
     * @returns {number | null} */
    get mediaTime(): number | null;
    /** Adds a timeline of events to this broadcast and to later ones. */
    timedEvents(): import("./publish/datatracks.js").EventSender;
    /** Adds a track of messages to this broadcast and to later ones. @param {string} name */
    dataTrack(name: string): import("./publish/datatracks.js").MessageSender;
    /** Whether viewers hear silence. */
    get muted(): boolean;
    set muted(muted: boolean);
    /** Shows the camera and the level of the microphone, and publishes nothing. */
    preview(): Promise<void>;
    /** Asks for the camera or the screen, and publishes it until stop. @param {"camera" | "screen"} source */
    publish(source: "camera" | "screen"): Promise<void>;
    /** Ends what is published or previewed. */
    stop(): void;
}

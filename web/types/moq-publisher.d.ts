export class MoqPublisher extends HTMLElement {
    static observedAttributes: string[];
    connectedCallback(): void;
    disconnectedCallback(): void;
    /** @param {string} name @param {string | null} before @param {string | null} now */
    attributeChangedCallback(name: string, before: string | null, now: string | null): void;
    set src(value: string);
    get src(): string;
    set also(value: string);
    get also(): string;
    set token(value: string);
    get token(): string;
    set api(value: string);
    get api(): string;
    set certificate(value: string);
    get certificate(): string;
    set camera(value: string);
    get camera(): string;
    set microphone(value: string);
    get microphone(): string;
    set facing(value: string);
    get facing(): string;
    /** What an engineer asks about: pictures encoded and left out, the transport ("" = not connected). */
    get stats(): {
        transport: string;
        pictures: number;
        dropped: number;
        sound: boolean;
    };
    /** The timestamp that a frame captured now gets, in seconds; null = no video is being published.
     * @returns {number | null} */
    get mediaTime(): number | null;
    /** Adds a timeline of events to this broadcast and to later ones. */
    timedEvents(): import("./publish/datatracks.js").EventSender;
    /** Adds a track of messages to this broadcast and to later ones. @param {string} name */
    dataTrack(name: string): import("./publish/datatracks.js").MessageSender;
    set muted(muted: boolean);
    /** Whether viewers hear silence. */
    get muted(): boolean;
    /** Shows the camera and the level of the microphone, and publishes nothing. */
    preview(): Promise<void>;
    /** Asks for the camera or the screen, and publishes it until stop. @param {"camera" | "screen"} source */
    publish(source: "camera" | "screen"): Promise<void>;
    /** Ends what is published or previewed. */
    stop(): void;
    #private;
}

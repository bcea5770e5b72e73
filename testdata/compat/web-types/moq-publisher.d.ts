export class MoqPublisher extends HTMLElement {
    connectedCallback(): void;
    set muted(muted: boolean);
    /** Whether viewers hear silence. */
    get muted(): boolean;
    disconnectedCallback(): void;
    /** What an engineer asks about: pictures encoded and left out, the transport ("" = not connected). */
    get stats(): {
        transport: string;
        pictures: number;
        dropped: number;
        sound: boolean;
    };
    /** Asks for the camera or the screen, and publishes it until stop. @param {"camera" | "screen"} source */
    publish(source: "camera" | "screen"): Promise<void>;
    /** Ends what is published. */
    stop(): void;
    #private;
}

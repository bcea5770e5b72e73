export class MoqPlayer extends HTMLElement {
    static observedAttributes: string[];
    /** A relay's URL for WebSockets, for pages that know more than the attribute websocket can say.
     * @type {((url: string) => string) | undefined} */
    webSocket: ((url: string) => string) | undefined;
    connectedCallback(): void;
    disconnectedCallback(): void;
    /** @param {string} name @param {string | null} before @param {string | null} now */
    attributeChangedCallback(name: string, before: string | null, now: string | null): void;
    /** The relays to choose from, as the API lists them. */
    get relays(): import("./chooser/relays.js").Relay[];
    /** What an engineer asks about: the latency (null: unknown), how far behind the newest frame it plays, frames shown, relay,
     * transport ("": none), bits a second. */
    get stats(): {
        latency: number;
        behind: any;
        frames: number;
        relay: string;
        transport: string;
        bitrate: number;
        playing: boolean;
        sound: any;
        quality: number;
    };
    #private;
}

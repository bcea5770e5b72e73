/** How often beat is called. */
export declare const BEAT = 100;
export declare class Probe {
    #private;
    /** @param {number} connect how long the relay took to connect, two or three round trips */
    constructor(connect: number);
    frame(): void;
    /** No frame is awaited. */
    idle(): void;
    /** The relay has answered. Questions become rare while a publisher pauses. */
    answered(): void;
    /** @returns {"ask" | "silent" | null} what is to be done, or has been found */
    beat(): "ask" | "silent" | null;
}

export declare class AudioClock {
    #private;
    /** From the context's clock to that of the broadcast. It never falls. */
    lost: number;
    /** From the clock of the broadcast to ours. */
    get offset(): number;
    /** Notes a block of audio. @param {number} stamp of its end, by the context @param {number} now by our clock */
    arrived(stamp: number, now: number): void;
}

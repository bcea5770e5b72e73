/** Wakes one who waits again and again. */
export declare class Alarm {
    #private;
    /** @param {number} milliseconds */
    sleep(milliseconds: number): Promise<void>;
    close(): void;
}

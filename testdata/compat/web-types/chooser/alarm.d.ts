/** Wakes one who waits again and again. */
export class Alarm {
    /** @param {number} milliseconds */
    sleep(milliseconds: number): Promise<void>;
    close(): void;
    #private;
}

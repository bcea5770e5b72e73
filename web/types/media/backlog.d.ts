export type Waiting = import("./samples.js").Sample & {
    config?: VideoDecoderConfig;
};
export declare class Backlog {
    #private;
    /** Pictures that were never decoded. */
    dropped: number;
    get length(): number;
    /** The next one; undefined: none waits. */
    get next(): Waiting;
    /** @param {Waiting} sample */
    push(sample: Waiting): void;
    shift(): Waiting;
    /** Goes on at the newest key frame that is due: what comes before it would be late. @param {number} position in milliseconds */
    catchUp(position: number): void;
    /** Lets what waits of the stream before come first, as far as it is earlier. @param {Backlog} [before] */
    follow(before?: Backlog): void;
    /** A decoder begins anew, which it can only do with a key frame. */
    restart(): void;
}

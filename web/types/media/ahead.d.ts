/** Seconds of media that an element has beyond its position, up to the next gap.
 * @param {Pick<HTMLMediaElement, "buffered" | "currentTime">} element */
export declare function aheadOf({ buffered, currentTime }: Pick<HTMLMediaElement, "buffered" | "currentTime">): number;

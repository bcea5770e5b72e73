/** Seconds of media that an element has beyond its position, up to the next gap.
 * @param {Pick<HTMLMediaElement, "buffered" | "currentTime">} element */
export function aheadOf({ buffered, currentTime }) {
  for (let i = 0; i < buffered.length; i++) {
    if (buffered.start(i) <= currentTime && currentTime <= buffered.end(i)) return buffered.end(i) - currentTime;
  }
  return 0;
}

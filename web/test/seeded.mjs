// Random choices that a seed repeats.

/** @param {number} seed */
export function seeded(seed) {
  let state = Math.imul(seed + 1, 0x9e3779b1) | 1;
  /** A whole number from 0 up to, but not including, n. */
  const below = (n) => {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    return Math.floor(((state >>> 0) / 2 ** 32) * n);
  };
  return { below, pick: (choices) => choices[below(choices.length)] };
}

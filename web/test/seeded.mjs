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

/** Ascending group numbers from 0 and below 2^53. Any three seeds in a row have them with random holes, by time and in a row.
 * @param {number} seed @param {number} groups at most 2^14 */
export function groupNumbers(seed, groups) {
  const { below } = seeded(seed), leap = 1 + below(groups - 1), numbers = [0];
  const random = (index) => (index === leap ? 2 ** 53 - 2 ** 47 : 1 + (below(3) > 0 ? below(2 ** below(33)) : 0));
  const step = [random, () => 106_667, () => 1][seed % 3];
  for (let index = 1; index < groups; index++) numbers.push(numbers[index - 1] + step(index));
  return numbers;
}

// Mixes surround sound down to stereo.

const H = Math.SQRT1_2;

/** How much of each channel goes to the left and to the right, by the number of channels. Decoders deliver them in the order of
 * WAVE files. Four and six are as in Web Audio (section 4.5, "Down Mixing"). For the others it would drop the centre, where the
 * speech is, so they follow six. The low-frequency channel is left out.
 * @type {Record<number, [number[], number[]] | undefined>} */
const GAINS = {
  3: [[1, 0, H], [0, 1, H]],
  4: [[0.5, 0, 0.5, 0], [0, 0.5, 0, 0.5]],
  5: [[1, 0, H, H, 0], [0, 1, H, 0, H]],
  6: [[1, 0, H, 0, H, 0], [0, 1, H, 0, 0, H]],
  7: [[1, 0, H, 0, 0.5, H, 0], [0, 1, H, 0, 0.5, 0, H]],
  8: [[1, 0, H, 0, H, 0, H, 0], [0, 1, H, 0, 0, H, 0, H]],
};

/** Returns at most two channels. Of an unknown layout, they are the first two.
 * @param {Float32Array<ArrayBuffer>[]} channels of the same length @returns {Float32Array<ArrayBuffer>[]} */
export function downmix(channels) {
  return GAINS[channels.length]?.map((gains) => {
    const side = new Float32Array(channels[0].length);
    for (const [c, gain] of gains.entries()) {
      if (gain > 0) for (let i = 0; i < side.length; i++) side[i] += gain * channels[c][i];
    }
    return side;
  }) ?? channels.slice(0, 2);
}

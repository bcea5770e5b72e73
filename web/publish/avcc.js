// Repairs the H.264 configuration (avcC, ISO/IEC 14496-15, section 5.3.3.1) that Firefox's encoder reports.

/** Firefox doubles the first byte of each parameter set, and other decoders reject that. A sound SPS never begins with two equal
 * bytes: the second is the profile, and no profile has the value of an SPS's header.
 * @param {Uint8Array<ArrayBuffer>} avcC @returns {Uint8Array<ArrayBuffer>} the same, unless it has that fault */
export function repaired(avcC) {
  if (avcC.length < 10 || avcC[8] !== avcC[9]) return avcC;
  const out = [...avcC.subarray(0, 5)];
  let at = 5;
  for (const mask of [0x1f, 0xff]) { // of the number of SPS, and of PPS
    out.push(avcC[at]);
    for (let count = avcC[at++] & mask; count > 0; count--) {
      const end = at + 2 + (avcC[at] << 8 | avcC[at + 1]);
      if (end > avcC.length) return avcC;
      const set = avcC.subarray(at + (avcC[at + 2] === avcC[at + 3] ? 3 : 2), end);
      out.push(set.length >> 8, set.length & 0xff, ...set);
      at = end;
    }
  }
  out.splice(1, 3, ...out.slice(9, 12)); // profile and level, from the SPS
  return Uint8Array.from([...out, ...avcC.subarray(at)]);
}

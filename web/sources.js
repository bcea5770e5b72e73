// The addresses of one broadcast at several relays, as the attributes src and also of our elements give them.

/** How many relays an element takes. */
const MOST = 16;

/** Returns src and the other addresses, each with the broadcast as its path. One that ends above the broadcast, as a
 * relay's own does and those of the control API do, stands for the same broadcast there.
 * @param {string} src @param {string} also URLs, separated by white space @param {string} base of relative ones
 * @returns {URL[]} */
export function sources(src, also, base) {
  const first = new URL(src, base), others = also.split(/\s+/).filter(Boolean);
  if (others.length >= MOST) throw new Error(`The attribute also takes at most ${MOST - 1} relays`);
  const all = new Map([[first.href, first]]);
  for (const [i, address] of others.entries()) {
    const url = parse(address, base);
    if (!url) throw new Error(`Entry ${i + 1} of the attribute also is no URL`); // it may hold a token
    if (first.pathname.startsWith(url.pathname.replace(/\/?$/, "/"))) url.pathname = first.pathname;
    all.set(url.href, url);
  }
  return [...all.values()];
}

/** @param {string} address @param {string} base */
function parse(address, base) {
  try {
    return new URL(address, base);
  } catch {
    return null;
  }
}

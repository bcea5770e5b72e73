/** Returns src and the other addresses, each with the broadcast as its path. One that ends above the broadcast, as a
 * relay's own does and those of the control API do, stands for the same broadcast there.
 * @param {string} src @param {string} also URLs, separated by white space @param {string} base of relative ones
 * @returns {URL[]} */
export declare function sources(src: string, also: string, base: string): URL[];

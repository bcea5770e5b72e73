/** The index of the first group whose sequence is at least the given one; the length of the list if there is none.
 * @param {{ sequence: number }[]} groups sorted by sequence @param {number} sequence */
export declare function indexFrom(groups: {
    sequence: number;
}[], sequence: number): number;

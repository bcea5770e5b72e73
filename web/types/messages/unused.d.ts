export declare class Unused {
    #private;
    /** Adds the numbers from first to last. @param {number} first @param {number} last */
    add(first: number, last: number): void;
    /** The lowest number from one on that may be a group. @param {number} from */
    skip(from: number): number;
    /** The lowest unused number from one on; Infinity: none is known. @param {number} from */
    next(from: number): number;
    /** How many numbers may be groups, from one to below another. @param {number} from @param {number} to */
    groups(from: number, to: number): number;
}

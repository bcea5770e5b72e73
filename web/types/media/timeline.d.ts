export type Entry = {
    time: number;
    group: number;
};
/** @typedef {{ time: number, group: number }} Entry */
export declare class Timeline {
    #private;
    /** Whether it has come. It may be empty all the same: retention has deleted the track. */
    arrived: boolean;
    /** The newest entry; undefined: there is none. */
    get last(): Entry;
    /** Takes a frame of the timeline's track: a list of [time, [group, object], date], as MSF defines it. Records that are
     * malformed or out of order are left out.
     * @param {unknown} records @param {boolean} whole it is the first frame of its group, which replaces all before */
    add(records: unknown, whole: boolean): void;
    /** The group that plays at a time, or the first. A long timeline lists only some groups, so between two that are not
     * neighbours it is an estimate. The timeline must not be empty. @param {number} time */
    groupAt(time: number): number;
    /** When a group begins, in the same way. @param {number} group */
    timeOf(group: number): number;
    /** Whether a group is listed. @param {number} group */
    lists(group: number): boolean;
    /** The lowest listed group above one; undefined: there is none. @param {number} group */
    after(group: number): number;
    /** The lowest number that is worth fetching after a group that is missing and not listed. Where a long timeline lists only every
     * few groups, as many can lie between the hole and the next entry. @param {number} group */
    afterHole(group: number): number;
    /** The lowest number from one on that is worth fetching. @param {number} group */
    from(group: number): number;
    /** Whether a number is among older groups of which some may not be listed, and whose numbers cannot be guessed.
     * @param {number} group */
    obscures(group: number): boolean;
    /** How long a group lasts on average. */
    get step(): number;
}

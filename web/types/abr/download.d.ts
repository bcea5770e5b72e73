import { Arrivals } from "./arrivals.js";
export declare class Download extends Arrivals {
    #private;
    /** Follows a fetched group until it is over. If those before are complete, the line has kept up, and the wait for this one
     * says nothing of it: near the live edge a group is fetched only once the timeline lists it.
     * @param {import("../moq.js").Group} response */
    follow(response: import("../moq.js").Group): void;
    /** A frame has arrived, and so have all before it.
     * @param {number} now @param {number} pts @param {number} bytes @param {boolean} first of its group */
    frame(now: number, pts: number, bytes: number, first: boolean): void;
    /** A group is about to play. That is the moment for a trial, however long ago the group arrived. @param {number} now */
    due(now: number): void;
    /** Returns the bytes that have arrived since the last call. @param {number} now @param {number} ahead how much is buffered */
    poll(now: number, ahead: number): number;
}

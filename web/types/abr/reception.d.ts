import { Arrivals } from "./arrivals.js";
export declare class Reception extends Arrivals {
    #private;
    /** Follows a group until it is over. @param {import("../moq.js").Group} group @param {number} timescale */
    follow(group: import("../moq.js").Group, timescale: number): void;
    /** Returns the bytes that have arrived since the last call. @param {number} now in milliseconds */
    poll(now: number): number;
}

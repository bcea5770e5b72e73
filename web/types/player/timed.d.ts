import { Feed } from "./feed.js";
import { Schedule } from "./schedule.js";
export type Timing = {
    mediaTime: number;
    late: number;
};
export type TimedTrackEvents = {
    event: CustomEvent<Timing & {
        type: string;
        value: any;
        id: string;
        duration: number;
        track: string;
    }>;
    message: CustomEvent<Timing & {
        bytes: Uint8Array;
        text: string;
    }>;
    gap: CustomEvent<{
        reason: string;
        track: string;
    }>;
};
export type TimedTrack = {
    close(): void;
    addEventListener<Type extends keyof TimedTrackEvents>(type: Type, listener: (event: TimedTrackEvents[Type]) => void, options?: AddEventListenerOptions | boolean): void;
} & EventTarget;
export type Subscription = {
    target: TimedTrack;
    schedule: Schedule;
    feeds: Map<string, Feed>;
};
export type Stage = Pick<import("./screen.js").Screen, "film" | "rewind" | "progress">;
/** late: by how much the frame on screen is past mediaTime. @typedef {{ mediaTime: number, late: number }} Timing */
/** @typedef {object} TimedTrackEvents
 * @property {CustomEvent<Timing & { type: string, value: any, id: string, duration: number, track: string }>} event
 * @property {CustomEvent<Timing & { bytes: Uint8Array, text: string }>} message
 * @property {CustomEvent<{ reason: string, track: string }>} gap */
/** Sends "event" or "message", and "gap", until it is closed.
 * @typedef {{ close(): void, addEventListener<Type extends keyof TimedTrackEvents>(type: Type,
 *   listener: (event: TimedTrackEvents[Type]) => void, options?: AddEventListenerOptions | boolean): void
 * } & EventTarget} TimedTrack */
/** @typedef {{ target: TimedTrack, schedule: Schedule, feeds: Map<string, Feed> }} Subscription */
/** What it needs of a screen.
 * @typedef {Pick<import("./screen.js").Screen, "film" | "rewind" | "progress">} Stage */
export declare class Timed {
    #private;
    /** @param {Pick<typeof import("../chooser/clock.js").clock, "sleep">} clock
     * @param {import("./feed.js").OpenReader} [open] */
    constructor(clock: Pick<typeof import("../chooser/clock.js").clock, "sleep">, open?: import("./feed.js").OpenReader);
    /** Begins anew on a screen, or stops. Subscriptions stay. @param {Stage | null} stage */
    set stage(stage: Stage | null);
    /** The player has fallen back to HLS, of which browsers give a page neither events nor tracks. */
    fallBack(): void;
    /** @param {string | null} name of a data track; null = all event timelines @returns {TimedTrack} */
    subscribe(name: string | null): TimedTrack;
    /** A frame has gone on screen. @param {number} pts */
    shown(pts: number): void;
    /** Playback is about to go on elsewhere. @param {boolean} played to its end, and not because the viewer seeks */
    moved(played: boolean): void;
}

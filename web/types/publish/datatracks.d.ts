import { TRACK_INFO } from "./datawriters.js";
export type Carrier = {
    mediaTime: number | null;
    addDataTrack: (listed: import("../media/records.js").ListedTrack, info: typeof TRACK_INFO) => import("./datawriters.js").Track | undefined;
    addUnlistedTrack: (name: string, info: typeof TRACK_INFO) => import("./datawriters.js").Track | undefined;
};
export type TimedEventInit = {
    type: string;
    /**
     * any JSON
     */
    value?: unknown;
    /**
     * by default a random one
     */
    id?: string;
    /**
     * by default now
     */
    mediaTime?: number;
    duration?: number;
};
export type EventSender = {
    send(event: TimedEventInit): {
        id: string;
        mediaTime: number;
    };
};
export type MessageSender = {
    send(data: string | ArrayBuffer | ArrayBufferView): number;
};
/** What carries the tracks. mediaTime is in milliseconds; null = there is no frame yet.
 * @typedef {object} Carrier
 * @property {number | null} mediaTime
 * @property {(listed: import("../media/records.js").ListedTrack, info: typeof TRACK_INFO) =>
 *   import("./datawriters.js").Track | undefined} addDataTrack
 * @property {(name: string, info: typeof TRACK_INFO) => import("./datawriters.js").Track | undefined} addUnlistedTrack */
/** @typedef {object} TimedEventInit
 * @property {string} type
 * @property {unknown} [value] any JSON
 * @property {string} [id] by default a random one
 * @property {number} [mediaTime] by default now
 * @property {number} [duration] */
/** send returns the id and the media time of the event.
 * @typedef {{ send(event: TimedEventInit): { id: string, mediaTime: number } }} EventSender */
/** send returns the media time of the message.
 * @typedef {{ send(data: string | ArrayBuffer | ArrayBufferView): number }} MessageSender */
export declare class DataTracks {
    #private;
    /** Begins or ends a broadcast. @param {Carrier | null} carrier */
    set carrier(carrier: Carrier | null);
    /** Ends and repeats groups. Call it a few times a second. */
    advance(): void;
    /** @returns {EventSender} */
    events(): EventSender;
    /** @param {string} name @returns {MessageSender} */
    messages(name: string): MessageSender;
}

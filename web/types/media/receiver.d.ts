import { Reception } from "../abr/reception.js";
import { Bell } from "../broadcast.js";
import { Liveness } from "./liveness.js";
import { RecentGroups } from "./recentgroups.js";
import { Sequence } from "./sequence.js";
/** Milliseconds: how often the player looks for what is late. */
export declare const TICK = 100;
export type Rendition = import("./catalog.js").Rendition;
export type Playing = {
    rendition: Rendition;
    sequence: Sequence<any>;
    reception: Reception;
    liveness: Liveness;
    close: () => void;
    came: number;
    link: import("../chooser/link.js").Link | null;
    resumed: number;
    held: (() => void)[] | null;
    recent: RecentGroups | null;
    narrow: boolean;
    stamp: number;
    from: number;
    released: number;
};
export type Owner = {
    /**
     * the least that the jitter buffer holds, in milliseconds
     */
    buffer: () => number;
    /**
     * no frame is wanted
     */
    stopped: () => boolean;
    /**
     * a frame has arrived
     */
    came: (bytes: number) => void;
    /**
     * another rendition is about to play
     */
    begin: (kind: "video" | "audio") => void;
    /**
     * it cannot be played; without a reason, the engine does not decode it
     */
    reject: (rendition: Rendition, reason?: string) => void;
    /**
     * a group of another publisher has come
     */
    foreign: () => void;
};
export declare class Receiver {
    #private;
    engine: import("./film.js").Engine;
    /** The newest session, its link, and the path of the broadcast in it.
     * @type {{ session: import("../moq.js").Session, link: import("../chooser/link.js").Link, broadcast: string } | null} */
    connection: {
        session: import("../moq.js").Session;
        link: import("../chooser/link.js").Link;
        broadcast: string;
    } | null;
    /** Rings when the broadcast is announced. */
    arrival: Bell;
    /** The bytes that have arrived since the owner last set this to 0. */
    bytes: number;
    /** The timestamp of the newest frame, in milliseconds. @type {number | null} */
    stamp: number | null;
    /** When the last frame arrived. */
    came: number;
    /** The link that the last frame came over. @type {import("../chooser/link.js").Link | null} */
    delivered: import("../chooser/link.js").Link | null;
    /** @param {import("./film.js").Engine} engine @param {import("./renditions.js").Renditions} renditions @param {Owner} owner */
    constructor(engine: import("./film.js").Engine, renditions: import("./renditions.js").Renditions, owner: Owner);
    /** What plays. Of a kind, the newest is last: those before go on until it has taken over. */
    get playing(): Playing[];
    /** What is received without playing. */
    get trial(): Playing;
    /** The audio that is received, if there is any. */
    get heard(): Playing;
    /** Subscribes to everything again, over the newest session. */
    resubscribe(): void;
    leaveAll(): void;
    /** Passes over what is late, and ends the subscriptions that were replaced. Call it every TICK. */
    look(): void;
    /** @param {"video" | "audio"} kind @param {Rendition} [wanted] none: nothing of the kind
     * @param {boolean} [narrow] the line has no room for the one before to go on until this one has caught up */
    take(kind: "video" | "audio", wanted?: Rendition, narrow?: boolean): void;
    /** Receives a rendition without playing it. The rule ends that within seconds. @param {Rendition} [rendition] */
    try(rendition?: Rendition): void;
    /** The rendition of a kind that was chosen last. @param {"video" | "audio"} kind */
    newest(kind: "video" | "audio"): Playing;
}

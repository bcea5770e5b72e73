import { Replay } from "../media/replay.js";
export type Span = import("../media/spans.js").Span;
export type Listing = import("../media/spans.js").Listing;
/** @typedef {import("../media/spans.js").Span} Span */
/** @typedef {import("../media/spans.js").Listing} Listing */
export declare class Recordings {
    #private;
    /** The runs that are announced. @type {Set<string>} */
    runs: Set<string>;
    /** Where they are. @type {import("../media/replay.js").Connection | null} */
    connection: import("../media/replay.js").Connection | null;
    /** The run that is pinned, live or the newest; "" = there is none, or it is not known yet. */
    head: string;
    /** What can be played, in order, without what retention is known to have deleted. @type {Span[]} */
    spans: Span[];
    /** @param {ConstructorParameters<typeof Replay>[1]} clock @param {() => void} changed */
    constructor(clock: ConstructorParameters<typeof Replay>[1], changed: () => void);
    /** Names the timeline; "" = there is none. */
    get id(): string;
    /** Opens the replay of a run, until an update does not need it. @param {string} run */
    replay(run: string): Replay;
    /** The span at a position, or the next one, or else the last. There must be one. @param {number} position */
    at(position: number): import("../media/spans.js").Span;
    /** @param {Span} span */
    after({ number }: Span): import("../media/spans.js").Span;
    /** A span as it is listed now; undefined: it no longer is. @param {Span} span */
    listed({ number }: Span): import("../media/spans.js").Span;
    /** @param {number} now @param {{ pinned: string, live: string, playing: Span | null }} viewer pinned: the run that the page asks
     *   for; live: the one that the live catalog names; playing: its timeline stays */
    update(now: number, { pinned, live, playing }: {
        pinned: string;
        live: string;
        playing: Span | null;
    }): void;
    close(): void;
}

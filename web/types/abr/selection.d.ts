export declare class Selection {
    #private;
    /** The rendition that the viewer has chosen, which need not be on offer; null = automatic. */
    chosen: import("./ladder.js").Step | null;
    /** Whether the viewer has chosen audio alone. */
    audioOnly: boolean;
    /** Whether nobody can see the video. */
    hidden: boolean;
    /** Whether the line is too slow for the lowest rendition, or for the one that the viewer has chosen. */
    slow: boolean;
    /** Tells the size of the player in device pixels, and whether it can be heard. */
    viewer: () => {
        size: number[];
        audible: boolean;
    };
    /** Whether video is to be received at all.
     * @param {{ needed: boolean, audio: boolean }} facts needed: playback stops without video; audio: there is some */
    wantsVideo({ needed, audio }: {
        needed: boolean;
        audio: boolean;
    }): boolean;
    /** Call it at least ten times a second. The ladder may be empty.
     * @param {number} now in milliseconds @param {Omit<import("./rule.js").Facts, "size" | "audible" | "fixed">} facts */
    decide(now: number, facts: Omit<import("./rule.js").Facts, "size" | "audible" | "fixed">): import("./rule.js").Decision;
    /** The index of the chosen rendition, or of the one that stands in for it; -1 = automatic. @param {import("./ladder.js").Step[]} ladder */
    indexIn(ladder: import("./ladder.js").Step[]): number;
    /** Whether the line is known to carry none of some renditions. @param {import("./ladder.js").Step[]} ladder */
    excludes(ladder: import("./ladder.js").Step[]): boolean;
}

import { Selection } from "../abr/selection.js";
export type Engine = import("./codecs.js").Codecs | import("./buffers.js").Buffers;
export declare class Film extends EventTarget {
    #private;
    /** Which video plays, here and in recordings. */
    quality: Selection;
    /** The least that the jitter buffer holds, in milliseconds. */
    buffer: number;
    /** When the relay announced the broadcast; null: it is not live. @type {number | null} */
    announced: number | null;
    /** Whether it was live, and is no more. */
    ended: boolean;
    /** When the broadcast vanished, or the session was lost, although its publisher had not finished; null: that is not so.
     * @type {number | null} */
    interrupted: number | null;
    /** @param {Engine} engine */
    constructor(engine: Engine);
    /** Whether the viewer has chosen audio alone. */
    get audioOnly(): boolean;
    set audioOnly(audioOnly: boolean);
    /** Tells the size of the player in device pixels, and whether it can be heard. */
    get viewer(): () => {
        size: number[];
        audible: boolean;
    };
    set viewer(viewer: () => {
        size: number[];
        audible: boolean;
    });
    /** Whether the line is too slow for the lowest rendition, or for the one that the viewer has chosen. */
    get slow(): boolean;
    /** The qualities of the picture, the best first, and the index of the one that plays. */
    get qualities(): {
        list: import("./catalog.js").Rendition[];
        now: number;
    };
    /** The audio tracks, and the index of the one that is chosen. */
    get audioTracks(): {
        list: import("./catalog.js").Rendition[];
        now: number;
    };
    /** The audio that has arrived lately, which a recording need not wait for. @returns {import("./playback.js").Handover["audio"]} */
    get recentAudio(): import("./playback.js").Handover["audio"];
    /** Whether the browser decodes the video or the audio only as a transcoder makes it, which no recording has. */
    get substituted(): boolean;
    /** The name of the audio track that the viewer has chosen; "" = none. */
    get audioTrack(): string;
    /** Chooses an audio track, also one that is not there yet. @param {string} name */
    set audioTrack(name: string);
    /** Goes on with another engine. The caller has closed the one before. @param {Engine} engine */
    set engine(engine: Engine);
    /** A film that is paused receives nothing, and resumes with the newest group. @param {boolean} paused */
    set paused(paused: boolean);
    /** A film that is suspended receives nothing, and leaves the engine to a recording. @param {boolean} suspended */
    set suspended(suspended: boolean);
    /** The id under which an archive records it; "" = the publisher does not say. */
    get run(): string;
    /** The newest catalog of the broadcast. @returns {import("./catalogs.js").Catalog} */
    get catalog(): import("./catalogs.js").Catalog;
    /** A text that changes whenever the timestamps may begin anew; "" = no publisher has described its tracks. */
    get source(): string;
    /** The newest session, and the path of the broadcast in it; null = there has been none. */
    get connection(): {
        session: import("../moq.js").Session;
        path: string;
    };
    /** The timestamp of the newest frame, in milliseconds; null: nothing comes. */
    get edge(): any;
    /** The timestamp that is on. The engine counts in those within the frames, which some publishers take from another clock. */
    get position(): any;
    /** Whether anything comes, or else the picture is still: video without audio may send nothing then. */
    get flows(): any;
    /** When the picture at a timestamp was taken, in milliseconds since 1970; null: the publisher does not say.
     * @param {number} pts in milliseconds */
    taken(pts: number): number;
    /** Nobody looks: pictures stop, the sound goes on. @param {boolean} hidden */
    set hidden(hidden: boolean);
    /** Plays for as long as the link lasts. @param {import("../chooser/link.js").Link} link @param {string} broadcast */
    play(link: import("../chooser/link.js").Link, broadcast: string): Promise<void>;
    close(): void;
}

/** Gives a request up. @param {WritableStream} writable */
export declare function refuse(writable: WritableStream, code?: number): void;
/** Gives a stream up. @param {WritableStreamDefaultWriter} writer @param {number} code */
export declare function drop(writer: WritableStreamDefaultWriter, code: number): void;
/** Sends the groups of a track to one relay. */
export declare class Served {
    #private;
    /** @param {import("../broadcast.js").TrackWriter} track @param {number} id @param {Pick<WebTransport, "createUnidirectionalStream">} transport */
    constructor(track: import("../broadcast.js").TrackWriter, id: number, transport: Pick<WebTransport, "createUnidirectionalStream">);
    /** Serves until the track ends or the relay leaves. @param {import("../bytes.js").Cursor} request behind the name of the track
     * @param {import("../bytes.js").Reader} reader @param {WritableStream<Uint8Array>} writable */
    run(request: import("../bytes.js").Cursor, reader: import("../bytes.js").Reader, writable: WritableStream<Uint8Array>): Promise<void>;
    /** Resolves when the session may close, after run. A relay cannot tell a group that was left out from a late one, so it
     * waits for that before it ends its side. If the session closes first, the relay takes the track for broken. */
    confirmed(): Promise<void>;
}

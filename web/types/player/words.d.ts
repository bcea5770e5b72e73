/** @typedef {typeof WORDS} Words */
/** Puts values in the place of their names. @param {string} text @param {Record<string, unknown>} values */
export function fill(text: string, values: Record<string, unknown>): string;
export namespace WORDS {
    let unset: string;
    let connecting: string;
    let reconnecting: string;
    let buffering: string;
    let live: string;
    let replay: string;
    let paused: string;
    let offline: string;
    let empty: string;
    let unrecorded: string;
    let ended: string;
    let queued: string;
    let full: string;
    let unreachable: string;
    let untrusted: string;
    let unauthorized: string;
    let rejected: string;
    let expired: string;
    let forbidden: string;
    let unsupported: string;
    let refused: string;
    let picture: string;
    let play: string;
    let pause: string;
    let seek: string;
    let position: string;
    let behindLive: string;
    let backToLive: string;
    let soundOn: string;
    let soundOff: string;
    let unmute: string;
    let silent: string;
    let volume: string;
    let audioTrack: string;
    let quality: string;
    let automatic: string;
    let details: string;
    let pictureInPicture: string;
    let fullScreen: string;
}
export type Words = typeof WORDS;

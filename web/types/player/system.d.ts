import { SharedMediaSession } from "./mediasession.js";
/** The page's media session; null if the browser has none. Only Chromium, which alone has userAgentData, needs silence beside Web Audio. */
export declare function mediaSession(): SharedMediaSession;
/** Without the type "playback", an iPhone's silent switch mutes Web Audio, and its lock screen shows no controls for it
 * (AudioContext::isNowPlayingEligible in WebKit). */
export declare function requestPlaybackAudio(): void;

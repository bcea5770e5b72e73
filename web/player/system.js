// What the player asks of the device: its media controls and audio session.

import { SharedMediaSession } from "./mediasession.js";
import { Silence } from "./silence.js";

let shared = /** @type {SharedMediaSession | null} */ (null);

/** The page's media session; null if the browser has none. Only Chromium, which alone has userAgentData, needs silence beside Web Audio. */
export function mediaSession() {
  if (navigator.mediaSession) shared ??= new SharedMediaSession(navigator.mediaSession, "userAgentData" in navigator ? new Silence() : null);
  return shared;
}

/** Without the type "playback", an iPhone's silent switch mutes Web Audio, and its lock screen shows no controls for it
 * (AudioContext::isNowPlayingEligible in WebKit). */
export function requestPlaybackAudio() {
  const { audioSession } = /** @type {{ audioSession?: { type: string } }} */ (navigator);
  if (audioSession?.type === "auto") audioSession.type = "playback";
}

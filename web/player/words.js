// Everything that the player says to viewers. A page translates it with the property words.

/** A name in braces stands for a value. */
export const WORDS = {
  // States
  unset: "No broadcast is chosen",
  connecting: "Connecting…",
  reconnecting: "Reconnecting…",
  buffering: "Waiting for the broadcast",
  live: "Live",
  replay: "Playing the recording",
  paused: "Paused",
  offline: "“{name}” is not live",
  empty: "“{name}” has no video or audio",
  unrecorded: "This recording of “{name}” is not available",
  ended: "The broadcast has ended",
  queued: "Waiting for a seat, {position} in line",
  full: "The stream is full",
  unreachable: "No relay answers, trying again",
  untrusted: "This browser does not trust the relay's certificate",
  unauthorized: "You need a token to watch this",
  rejected: "The relay does not accept your token",
  expired: "Your token has expired",
  accessEnded: "Your access has ended",
  forbidden: "Your token is not for this broadcast",
  unsupported: "This browser cannot play the video ({reason})",
  refused: "Cannot play: {reason}",

  // Controls
  picture: "The live broadcast",
  play: "Play",
  pause: "Pause",
  seek: "Seek",
  position: "{time} of {duration}",
  behindLive: "{time} behind live",
  backToLive: "Back to live",
  lastShow: "Watch the last show",
  recording: "Recording",
  liveNow: "The stream is live: watch now",
  soundOn: "Sound on",
  soundOff: "Sound off",
  unmute: "Tap to unmute",
  silent: "This browser cannot play the audio ({reason})",
  slow: "Your connection is too slow for this video",
  slowAudioOnly: "Audio only: your connection is too slow for video",
  resumedLive: "Resumed live: the recording is not available in this quality",
  settings: "Settings",
  volume: "Volume",
  audioTrack: "Audio track",
  quality: "Quality",
  automatic: "Automatic",
  audioOnly: "Audio only",
  captions: "Captions",
  off: "Off",
  details: "Details",
  pictureInPicture: "Picture in picture",
  fullScreen: "Full screen",
};

/** @typedef {typeof WORDS} Words */

/** Puts values in the place of their names. @param {string} text @param {Record<string, unknown>} values */
export function fill(text, values) {
  return text.replace(/\{(\w+)\}/g, (whole, name) => String(values[name] ?? whole));
}

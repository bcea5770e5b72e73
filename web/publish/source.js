// Asks for the camera, the screen and the microphone, and says in plain words why there is none.

import { holdAudioSession, releaseAudioSession } from "./audiosession.js";
import { works } from "./encoders.js";

/** @typedef {"camera" | "screen"} Kind */

const SCREEN = { width: { max: 1920 }, height: { max: 1080 }, frameRate: { max: 30 } };

/** What this page lacks to publish; "" = nothing. */
export function missing() {
  if (!isSecureContext) return "Browsers give the camera only to pages over HTTPS. Open this page over HTTPS to publish.";
  if (!navigator.mediaDevices) return "This browser gives pages no camera.";
  if (!works) return "This browser cannot encode pictures and sound (WebCodecs). Use a recent Chrome, Edge, Firefox or Safari.";
  return "";
}

/** What to publish: pictures, and sound where there is some. Throws an error for people to read. Call release when it is done with.
 * @param {Kind} kind @param {number} height of the camera's picture, which may have another
 * @param {{ camera?: string, microphone?: string, facing?: string }} [choice] ids of devices; facing: "user" or "environment"
 * @returns {Promise<MediaStream>} */
export async function open(kind, height, { camera, microphone, facing } = {}) {
  const lack = missing();
  if (lack) throw new Error(lack);
  const devices = navigator.mediaDevices;
  const video = { width: { ideal: Math.round((height * 16) / 9) }, height: { ideal: height }, frameRate: { ideal: 30 } };
  if (camera) video.deviceId = { exact: camera }; // browsers ignore a mere wish
  else if (facing) video.facingMode = facing;
  const audio = microphone ? { deviceId: { exact: microphone } } : true;
  const request = {};
  holdAudioSession(request);
  try {
    if (kind === "camera") {
      const stream = await devices.getUserMedia({ video, audio }).catch((err) => {
        if (err.name !== "NotFoundError") throw err;
        return devices.getUserMedia({ video }); // without a microphone
      });
      holdAudioSession(stream);
      return stream;
    }
    const screen = await devices.getDisplayMedia({ video: SCREEN, audio: true });
    const voice = await devices.getUserMedia({ audio }).catch(() => new MediaStream());
    for (const track of voice.getTracks()) screen.addTrack(track);
    holdAudioSession(screen);
    return screen;
  } catch (err) {
    throw new Error(wordsFor(err.name, kind) ?? `The ${kind} does not work: ${err.message}`, { cause: err });
  } finally {
    releaseAudioSession(request);
  }
}

/** Stops capturing. @param {MediaStream | null | undefined} stream */
export function release(stream) {
  if (!stream) return;
  for (const track of stream.getTracks()) track.stop();
  releaseAudioSession(stream);
}

/** @param {string} name of the browser's error @param {Kind} kind */
function wordsFor(name, kind) {
  switch (name) {
    case "NotAllowedError":
      return kind === "screen" ? "No screen was chosen, or the browser does not allow it."
        : "The browser does not let this page use the camera and the microphone. Allow it beside the address of the page, then try again.";
    case "NotFoundError":
      return `This device has no ${kind}.`;
    case "OverconstrainedError":
      return "The chosen camera or microphone is not connected.";
    case "NotReadableError":
      return `Another program uses the ${kind}. Close it, then try again.`;
  }
}

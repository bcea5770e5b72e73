// Tells how long audio takes from an AudioContext to the speakers.

/** Seconds. Firefox itself reports this much on Linux when it resists fingerprinting. */
const USUAL_ON_LINUX = 0.025;

/** Seconds. In Firefox a read waits while the audio device is being opened (mozilla/audioipc, issue 187). */
const DEVICE_OPENS = 2;

/** Returns a context's output latency in seconds, or an estimate where reading it is not safe.
 *
 * Firefox 153 holds the lock of its audio graph while it asks PulseAudio, whose callback may be waiting for that lock. The page
 * and the audio of all other tabs then freeze for good. `getOutputTimestamp` makes the same call.
 * @param {Pick<AudioContext, "outputLatency">} context @param {number} running for how many seconds it has been running
 * @param {string} [agent] */
export function outputLatency(context, running, agent = globalThis.navigator?.userAgent ?? "") {
  if (agent.includes("Firefox/")) {
    if (agent.includes("X11;")) return USUAL_ON_LINUX; // it says X11 under Wayland too
    if (running < DEVICE_OPENS) return 0;
  }
  return context.outputLatency || 0;
}

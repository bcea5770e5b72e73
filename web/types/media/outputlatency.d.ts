/** Returns a context's output latency in seconds, or an estimate where reading it is not safe.
 *
 * Firefox 153 holds the lock of its audio graph while it asks PulseAudio, whose callback may be waiting for that lock. The page
 * and the audio of all other tabs then freeze for good. `getOutputTimestamp` makes the same call.
 * @param {Pick<AudioContext, "outputLatency">} context @param {number} running for how many seconds it has been running
 * @param {string} [agent] */
export declare function outputLatency(context: Pick<AudioContext, "outputLatency">, running: number, agent?: string): number;

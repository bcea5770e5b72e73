// Measures how loud a microphone is.

/** Decibels below full scale at which the meter begins, and milliseconds between two readings. */
const RANGE = 60, PERIOD = 80;

/** The peak of some samples on a meter's scale, from 0 to 1. @param {Float32Array} samples */
export function levelOf(samples) {
  const peak = samples.reduce((most, sample) => Math.max(most, Math.abs(sample)), 0);
  return Math.min(Math.max(1 + (20 * Math.log10(peak)) / RANGE, 0), 1);
}

/** Reports the level of a stream's audio until the function that it returns is called.
 * @param {MediaStream} stream @param {(level: number) => void} report @returns {() => void} */
export function followLevel(stream, report) {
  const context = new AudioContext(), analyser = new AnalyserNode(context, { fftSize: 4096 }), samples = new Float32Array(analyser.fftSize);
  const sources = stream.getAudioTracks().map((track) => context.createMediaStreamSource(new MediaStream([track])));
  for (const source of sources) source.connect(analyser);
  const timer = setInterval(() => {
    analyser.getFloatTimeDomainData(samples);
    report(levelOf(samples));
  }, PERIOD);
  return () => {
    clearInterval(timer);
    for (const source of sources) source.disconnect();
    context.close();
  };
}

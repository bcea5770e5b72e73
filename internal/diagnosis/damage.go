package diagnosis

import "github.com/moqmesh/moqmesh/internal/evidence"

// SRT, WebRTC and RTSP give up on packets that are too late. The frames around them go on in time, so nothing in the fleet stalls,
// but every decoder freezes until the next key frame.

// lostVideoMs returns how much video an ingest lacks in a sample whose packets were lost.
func lostVideoMs(s *evidence.Series, sample evidence.Sample) int64 {
	if s.Encoder == nil || !sample.Lossy() {
		return 0
	}
	rate := lowestFrameRate(s.Encoder)
	if rate <= 0 {
		return 0
	}
	return max(0, sample.LengthMs()-int64(1000*float64(sample.Frames)/rate))
}

// lowestFrameRate returns that of an encoder's video tracks; 0 = unknown.
func lowestFrameRate(e *evidence.Encoder) (lowest float64) {
	for _, track := range e.Tracks {
		if track.FrameRate > 0 && (lowest == 0 || track.FrameRate < lowest) {
			lowest = track.FrameRate
		}
	}
	return lowest
}

// blameDamage returns the uplink as the cause if it has lost video in a span, and else the given cause, which blames a decoder.
func (p *Path) blameDamage(in span, otherwise cause) cause {
	for _, s := range p.byObserver[evidence.Ingest] {
		for _, sample := range during(s, in.widened()) {
			if lostVideoMs(s, sample) >= minFleetHarmMs {
				return cause{reason: poorUplink, at: s}
			}
		}
	}
	return otherwise
}

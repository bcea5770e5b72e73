package diagnosis

import (
	"slices"

	"github.com/moqmesh/moqmesh/internal/evidence"
)

// SRT, WebRTC and RTSP give up on packets that are too late. The frames around them go on in time, so nothing in the fleet stalls,
// but every decoder freezes until the next key frame.

// lostVideoMs returns how much video an ingest lacks in a sample whose packets were lost.
func lostVideoMs(s *evidence.Series, sample evidence.Sample) int64 {
	if s.Observer != evidence.Ingest || !sample.Lossy() {
		return 0
	}
	good, found := lastGoodBefore(s, sample.From)
	if !found {
		return 0
	}
	arrivedMs := float64(sample.Frames) / float64(good.Frames) * float64(good.LengthMs())
	return max(0, sample.LengthMs()-int64(arrivedMs))
}

// lastGoodBefore returns a sample that shows the frame rate before some trouble, if that has not lasted longer than [Margin].
func lastGoodBefore(s *evidence.Series, unixMs int64) (good evidence.Sample, found bool) {
	for _, sample := range slices.Backward(during(s, span{unixMs - Margin.Milliseconds(), unixMs})) {
		if !sample.Troubled() && sample.Frames > 0 {
			return sample, true
		}
	}
	return good, false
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

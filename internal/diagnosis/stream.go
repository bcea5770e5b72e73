package diagnosis

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/evidence"
)

const (
	// minFleetHarmMs is the shortest stall in the fleet that is a fault: with the meter's buffer, a gap of one second.
	minFleetHarmMs = 500
	// groupMs is what a dropped group is taken to cost, since its length is not measured.
	groupMs = 1000
)

// Stream judges the stream. A fault that only some relays had counts too, but those of viewers do not.
func (p *Path) Stream(q Question) apitypes.Answer {
	var found []fault
	for _, s := range p.all {
		found = append(found, p.faultsAt(q.Now, s, q.period())...)
	}
	found = withoutMinor(joined(found), minFleetHarmMs)
	return answer(q, measured(p.all, q.period()), found, "The stream arrived in time wherever it was measured.")
}

// faultsAt returns the faults that one part of the fleet has suffered in a span.
func (p *Path) faultsAt(now time.Time, s *evidence.Series, in span) []fault {
	harm := func(sample evidence.Sample) int64 {
		if s.Observer == evidence.Ingest && p.stoodBy(now, s, sample) {
			return 0
		}
		return fleetHarm(s, sample)
	}
	return faults(s, in, minFleetHarmMs, harm, func(at stall) cause {
		if s.Observer == evidence.Ingest && at.sample().Lossy() {
			return blameSource(at)
		}
		if sample := at.sample(); !explains(sample.StalledMs, fleetHarm(s, sample)) {
			return p.blameLoad(now, at)
		}
		return p.trace(now, at)
	})
}

// fleetHarm returns for how long a sample shows that viewers behind its observer went without video.
func fleetHarm(s *evidence.Series, sample evidence.Sample) int64 {
	harm := max(sample.StalledMs, sample.PausedMs-evidence.JitterBuffer.Milliseconds(), lostVideoMs(s, sample))
	if s.Observer == evidence.Transcoder {
		harm = max(harm, sample.DroppedGroups*groupMs)
	}
	if sample.OutOfBandwidth() {
		harm = sample.LengthMs()
	}
	return min(harm, sample.LengthMs())
}

// blameLoad finds the cause of harm that an observer has done itself. A transcoder also drops groups when its input comes in a
// burst after a stall.
func (p *Path) blameLoad(now time.Time, at stall) cause {
	around := look(now, []*evidence.Series{at.series}, spanOf(at.sample()))
	if at.series.Observer == evidence.Transcoder && around.signs.StalledMs >= minFleetHarmMs {
		return p.trace(now, around.worst)
	}
	return cause{reason: overloaded, at: at.series}
}

// stoodBy reports whether another encoder was sending the broadcast well while one had a stall. If viewers depended on the stalled
// one, relays have the stall too, and trace it back.
func (p *Path) stoodBy(now time.Time, s *evidence.Series, sample evidence.Sample) bool {
	if !sample.Troubled() {
		return false
	}
	for _, other := range p.sources(s.Path, false) {
		if v := look(now, []*evidence.Series{other}, spanOf(sample)); other != s && v.covered && v.signs.StalledMs == 0 {
			return true
		}
	}
	return false
}

// measured reports whether any series has a sample in a span.
func measured(all []*evidence.Series, in span) bool {
	for _, s := range all {
		if len(during(s, in)) > 0 {
			return true
		}
	}
	return false
}

// Encoder returns the description of the last encoder in the period; nil = no ingest has reported one.
func (p *Path) Encoder(q Question) (last *evidence.Encoder) {
	var latest int64
	for _, s := range p.byObserver[evidence.Ingest] {
		if samples := during(s, q.period()); len(samples) > 0 && s.Encoder != nil && samples[len(samples)-1].To > latest {
			last, latest = s.Encoder, samples[len(samples)-1].To
		}
	}
	return last
}

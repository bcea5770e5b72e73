package diagnosis

import (
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/evidence"
)

// maxHops ends the tracing of routes that formed a loop for a moment.
const maxHops = 32

// trace returns the cause of a stall at a part of the fleet.
func (p *Path) trace(now time.Time, at stall) cause {
	for range maxHops {
		sample := at.sample()
		candidates, adjacent := p.upstreamOf(at.series, sample)
		up := look(now, candidates, spanOf(sample))
		explained := explains(up.signs.StalledMs, sample.StalledMs)
		if ingest := abandoned(candidates, sinceStart(at)); ingest != nil && !explained {
			return cause{reason: lateEncoder, at: ingest}
		}
		if isSource(at.series, sample, up) {
			return blameSource(at)
		}
		if !explained {
			c := blameHop(at, up, adjacent)
			if c.reason == overloaded && !up.signs.Overloaded() && up.signs.DroppedGroups == 0 && c.at.Observer == evidence.Transcoder {
				return p.blameDamage(spanOf(sample), c)
			}
			return c
		}
		at = up.worst
	}
	return cause{reason: unexplained, at: at.series}
}

// abandoned returns the last ingest in a span if its encoder has closed the connection then, without ending the show, and has not
// returned. The ingest has no stall, but relays wait with it for that encoder.
func abandoned(candidates []*evidence.Series, in span) (ingest *evidence.Series) {
	var last evidence.Sample
	for _, s := range candidates {
		if final := finalSample(s); len(during(s, in.widened())) > 0 && final.To > last.To {
			ingest, last = s, final
		}
	}
	if last.Switch != evidence.Closed || last.To > in.to || ingest.Observer != evidence.Ingest || !ingest.Ended {
		return nil
	}
	return ingest
}

// sinceStart returns the time from the sample in which a stall began to the end of the given one.
func sinceStart(at stall) span {
	samples, first := at.series.Samples, at.index
	for first > 0 && stalledThroughout(samples[first-1]) {
		first--
	}
	if first > 0 && stalledThroughout(samples[first]) && samples[first-1].StalledMs > 0 {
		first--
	}
	return span{samples[first].From, at.sample().To}
}

// upstreamOf returns the series from whose observers a sample's media came. adjacent is false if there may be relays in between.
func (p *Path) upstreamOf(s *evidence.Series, sample evidence.Sample) (found []*evidence.Series, adjacent bool) {
	// A transcoder's samples are about its input, which is the source itself.
	transcoded := sample.Transcoded && s.Observer != evidence.Transcoder
	if s.Observer == evidence.Ingest {
		return nil, false
	}
	if sample.Upstream != "" && sample.Upstream != evidence.Publisher {
		if found = matching(p.byHop[sample.Upstream], s.Path, transcoded); len(found) > 0 {
			return found, true
		}
	}
	return p.sources(s.Path, transcoded), sample.Upstream == evidence.Publisher
}

// sources returns the series of the services that publish a broadcast or its transcoded renditions; "" = of any path.
func (p *Path) sources(path string, transcoded bool) (found []*evidence.Series) {
	observer := evidence.Ingest
	if transcoded {
		observer = evidence.Transcoder
	}
	for _, s := range p.byObserver[observer] {
		if path == "" || s.Path == path {
			found = append(found, s)
		}
	}
	return found
}

// entries returns the series of the parts at which the stream entered the fleet in a span: ingests, or else its publishers' relays.
func (p *Path) entries(in span) []*evidence.Series {
	if ingests := p.byObserver[evidence.Ingest]; measured(ingests, in) {
		return ingests
	}
	return slices.DeleteFunc(slices.Clone(p.byObserver[evidence.Relay]), func(s *evidence.Series) bool { return !fromPublisher(s) })
}

// fromPublisher reports whether a relay's series is about the source, as it came from a client.
func fromPublisher(s *evidence.Series) bool {
	return s.Samples[0].Upstream == evidence.Publisher && !s.Samples[0].Transcoded
}

// matching returns those series that are about a broadcast, or about its transcoded renditions.
func matching(all []*evidence.Series, path string, transcoded bool) (found []*evidence.Series) {
	for _, s := range all {
		if s.Path == path && s.Samples[0].Transcoded == transcoded {
			found = append(found, s)
		}
	}
	return found
}

// isSource reports whether an observer got the media straight from the encoder.
func isSource(s *evidence.Series, sample evidence.Sample, up view) bool {
	noIngest := up.series == nil && up.stopped == nil && !up.awaited
	return s.Observer == evidence.Ingest || sample.Upstream == evidence.Publisher && !sample.Transcoded && noIngest
}

// throughStall returns the samples from just before a stall to just after it. A connection that was cut shows its loss only once
// packets arrive again.
func throughStall(at stall) []evidence.Sample {
	samples := at.series.Samples
	end := at.index + 1
	for end < len(samples) && stalledThroughout(samples[end]) {
		end++
	}
	return during(at.series, span{sinceStart(at).from, samples[end-1].To}.widened())
}

// blameSource tells an encoder from its uplink. Only a connection that is known to have worked convicts the encoder.
func blameSource(at stall) cause {
	samples := throughStall(at)
	own := signs(samples)
	c := cause{at: at.series}
	switch {
	case at.sample().Switch == evidence.Stopped && at.sample().Frames == 0:
		c.reason = shutDown
	case explains(own.PausedMs, at.sample().StalledMs):
		c.reason = overloaded
	case own.Impaired():
		c.reason = poorUplink
	case own.OutOfCPU():
		c.reason = overloaded
	case own.Switch == evidence.Closed, own.Switch == evidence.Finished:
		c.reason = lateEncoder
	case at.series.SeesNetwork && own.Switch != evidence.Lost && heardAfter(samples, at.sample()):
		c.reason = lateEncoder
	default:
		c.reason = silentSource
	}
	return c
}

// heardAfter reports whether packets have arrived since a stall began.
func heardAfter(samples []evidence.Sample, stalled evidence.Sample) bool {
	for _, s := range samples {
		if s.Packets > 0 && (s.From >= stalled.To || s.From == stalled.From && stalledThroughout(s)) {
			return true
		}
	}
	return false
}

// blameHop finds the cause of a stall that the observer before did not have.
func blameHop(at stall, up view, adjacent bool) cause {
	own, stalledMs := signs(throughStall(at)), at.sample().StalledMs
	here := cause{reason: overloaded, at: at.series}
	there := cause{reason: overloaded, at: up.series}
	switch {
	case explains(up.signs.PausedMs, stalledMs):
		return there
	case explains(own.PausedMs, stalledMs):
		return here
	case up.stopped != nil && !up.covered:
		return cause{reason: died, at: up.stopped}
	case up.awaited && !up.covered:
		return cause{reason: awaited, at: at.series}
	case !up.covered || !adjacent:
		return cause{reason: unexplained, at: at.series}
	case up.series.Observer == evidence.Transcoder && !own.Lossy():
		return there
	case up.signs.OutOfBandwidth(), up.signs.OutOfCPU() && !own.Lossy():
		return there
	case own.OutOfCPU():
		return here
	}
	return cause{reason: poorLink, at: at.series, upstream: up.series}
}

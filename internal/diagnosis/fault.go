package diagnosis

import (
	"cmp"
	"maps"
	"slices"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/evidence"
)

// reason is what went wrong.
type reason int

const (
	unexplained    reason = iota // the evidence shows nothing, or has a gap
	awaited                      // the evidence has not all arrived yet
	silentSource                 // the encoder or its uplink
	lateEncoder                  // it sent late or not at all, over a connection that worked
	poorUplink                   // from the encoder
	poorLink                     // between two parts of the fleet
	overloaded                   // a relay or service
	died                         // likewise
	shutDown                     // an ingest, while its encoder was sending
	poorConnection               // of the viewer
	slowDevice                   // of the viewer
)

// cause is a reason, and where it was found.
type cause struct {
	reason   reason
	at       *evidence.Series // of the first observer that shows the fault
	upstream *evidence.Series // of the sending end of a link
	presumed bool             // nothing shows this reason, but the evidence rules out the others
}

func (c cause) place() apitypes.Place {
	switch c.reason {
	case lateEncoder:
		return apitypes.PlaceEncoder
	case poorUplink:
		return apitypes.PlaceUplink
	case poorLink:
		return apitypes.PlaceLink
	case overloaded, died, shutDown:
		if c.at.Observer == evidence.Transcoder {
			return apitypes.PlaceTranscoder
		}
		return apitypes.PlaceRelay
	case poorConnection:
		return apitypes.PlaceConnection
	case slowDevice:
		return apitypes.PlaceDevice
	}
	return apitypes.PlaceUnknown
}

func (c cause) known() bool { return c.place() != apitypes.PlaceUnknown }

// causeKey is the same for causes that people would call one.
type causeKey struct {
	reason         reason
	node, upstream string
}

func (c cause) key() causeKey {
	key := causeKey{reason: c.reason, node: c.at.Node}
	if c.upstream != nil {
		key.upstream = c.upstream.Node
	}
	if c.reason == poorConnection || c.reason == slowDevice {
		key.node = "" // a viewer keeps both when it moves to another relay
	}
	return key
}

// fault is a time in which one cause did harm.
type fault struct {
	cause
	span
	harm map[*evidence.Series]int64 // in milliseconds, by the observer that suffered it
}

// harmMs returns the most that any observer has suffered.
func (f fault) harmMs() int64 { return slices.Max(slices.Collect(maps.Values(f.harm))) }

// faults returns a fault for each sample of a series in a span that has a part in harm of at least minHarmMs.
func faults(s *evidence.Series, in span, minHarmMs int64, harm func(evidence.Sample) int64, blame func(stall) cause) (found []fault) {
	harmful := func(i int) bool { return harm(s.Samples[i]) > 0 && stall{s, i}.harmAround(harm) >= minHarmMs }
	next, end := indexes(s, in)
	for next < end {
		first := next
		for next < end && harmful(next) {
			next++
		}
		for i, c := range causes(s, first, next, harm, blame) {
			sample := s.Samples[first+i]
			found = append(found, fault{c, spanOf(sample), map[*evidence.Series]int64{s: harm(sample)}})
		}
		next++
	}
	return found
}

// causes returns those of harmful samples in a row. A stall that goes on keeps its cause when the evidence for it ends, as it
// does when the relay before has given up the connection.
func causes(s *evidence.Series, first, end int, harm func(evidence.Sample) int64, blame func(stall) cause) []cause {
	all := make([]cause, end-first)
	proven := false // the cause before is known from its own evidence
	for i := range all {
		all[i] = blame(stall{s, first + centreOf(s.Samples[first:end], i, harm)})
		goesOn := i > 0 && all[i-1].known() && (proven || stalledThroughout(s.Samples[first+i-1]))
		proven = all[i].known() && !all[i].presumed
		if !proven && goesOn {
			all[i] = all[i-1]
		}
	}
	if len(all) > 1 && !all[0].known() && all[1].known() {
		all[0] = all[1]
	}
	return all
}

// centreOf returns the index of the sample by which another is judged. One with less than half the harm of its neighbour has only
// the start or the end of that stall, which any hiccup upstream would seem to explain.
func centreOf(samples []evidence.Sample, i int, harm func(evidence.Sample) int64) int {
	for _, neighbour := range []int{i - 1, i + 1} {
		if neighbour >= 0 && neighbour < len(samples) && harm(samples[neighbour]) > 2*harm(samples[i]) {
			return neighbour
		}
	}
	return i
}

// joined merges the faults that have one cause and touch each other. It returns them oldest first.
func joined(all []fault) (out []fault) {
	slices.SortStableFunc(all, func(a, b fault) int { return cmp.Compare(a.from, b.from) })
	newest := make(map[causeKey]int) // index in out
	for _, f := range all {
		i, seen := newest[f.key()]
		if !seen || f.from > out[i].to+evidence.Interval.Milliseconds() {
			newest[f.key()] = len(out)
			out = append(out, f)
			continue
		}
		out[i].span = out[i].union(f.span)
		for observer, ms := range f.harm {
			out[i].harm[observer] += ms
		}
	}
	return out
}

// withoutMinor leaves out the faults that are too small to count on their own, if there are others.
func withoutMinor(all []fault, minHarmMs int64) []fault {
	major := slices.DeleteFunc(slices.Clone(all), func(f fault) bool { return f.harmMs() < minHarmMs })
	if len(major) == 0 {
		return all
	}
	return major
}

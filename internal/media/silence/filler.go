package silence

import (
	"cmp"
	"iter"
	"math"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
)

const (
	// tolerance is how much audio may be missing in all before silence makes up for it.
	tolerance = 30 * time.Millisecond
	// startTolerance is the same before the first sample, whose time players do honour.
	startTolerance = 250 * time.Millisecond
)

// Filler keeps audio that is laid end to end at its timestamps. For each sample, write what Fill yields, and then what Place
// returns. Small holes add up until they are worth filling.
type Filler struct {
	frame     Frame
	timescale uint32
	longest   time.Duration

	begun, flowing bool
	end            int64   // of the audio so far, laid end to end
	fraction       float64 // of a unit, beyond end
	debt           int64   // silence that later samples have yet to make up for
}

// perSample is how much silence each sample allows beyond the longest hole. It bounds what a few bytes of a publisher can cause.
const perSample = 10 * time.Second

// Use sets the format of the next samples, the timescale of all, and the longest hole that is filled.
func (f *Filler) Use(init *cmaf.Init, timescale uint32, longest time.Duration) {
	scaled := *init
	scaled.Timescale, f.timescale, f.longest = timescale, timescale, longest
	f.frame, _ = For(&scaled)
}

// Begin sets the time from which there should be audio, unless that is known. By default it is that of the first sample.
func (f *Filler) Begin(at int64) {
	if !f.begun {
		f.begun, f.end = true, at
	}
}

func (f *Filler) units(d time.Duration) int64 { return d.Milliseconds() * int64(f.timescale) / 1000 }

// Fill yields the silence that is missing before a time. ok is false if a hole stays: it is too long, or the codec has no silence.
func (f *Filler) Fill(until int64) (fill iter.Seq[cmaf.Sample], ok bool) {
	hole, none := until-f.end, func(func(cmaf.Sample) bool) {}
	switch f.debt = max(f.debt-f.units(perSample), 0); {
	case !f.begun, hole <= f.units(tolerance), !f.flowing && hole <= f.units(startTolerance):
		return none, true
	case f.frame.Payload == nil, hole > f.units(f.longest)-f.debt:
		return none, !f.flowing
	}
	f.debt += hole
	return func(yield func(cmaf.Sample) bool) {
		for s := range f.frame.Samples(f.end, until) {
			if f.end, f.flowing = s.DTS+int64(s.Duration), true; !yield(s) {
				return
			}
		}
	}, true
}

// Place returns a sample with its true duration, moved back over a hole that is too small to fill.
func (f *Filler) Place(s cmaf.Sample) cmaf.Sample {
	slack := max(f.units(tolerance), int64(f.frame.Duration/2))
	if !f.flowing || s.DTS-f.end > slack {
		f.end = s.DTS
	}
	whole, fraction := math.Modf(f.fraction + cmp.Or(f.frame.Length(s.Payload), float64(s.Duration)))
	at := min(s.DTS, f.end)
	f.begun, f.flowing, f.end, f.fraction = true, true, min(f.end, s.DTS+slack)+int64(whole), fraction
	s.DTS, s.PTS, s.Duration = at, at, uint32(whole)
	return s
}

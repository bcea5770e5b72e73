package quality

import (
	"cmp"
	"slices"
	"sort"

	"github.com/moqmesh/moqmesh/control/internal/cmcd"
	"github.com/moqmesh/moqmesh/internal/evidence"
)

// rowBounds limit the series in a row, and the samples of all of them.
type rowBounds struct{ series, samples int }

var (
	// viewerBounds hold for the sessions of a viewer, and again for its players.
	viewerBounds = rowBounds{series: 64, samples: 256}
	// tokenlessBounds hold for a viewer without a token, who has one playback.
	tokenlessBounds = rowBounds{series: 1, samples: 32}
	// hourBounds allow for a stream with many broadcasts below its name, and for readers who come and go.
	hourBounds = rowBounds{series: 256, samples: 2048}
)

// maxSeriesSamples limits the samples of one series in a row.
const maxSeriesSamples = 256

// join adds a part of a series to those of a row, and keeps the row within its bounds. To make room it drops the series that
// ended first, and returns how many.
func join(row []evidence.Series, part evidence.Series) (_ []evidence.Series, dropped int) {
	bounds := hourBounds
	switch {
	case cmcd.IsTokenless(part.Subject):
		bounds = tokenlessBounds
	case part.Observer.OfViewer():
		bounds = viewerBounds
	}
	i := slices.IndexFunc(row, func(s evidence.Series) bool { return s.ID == part.ID })
	if i < 0 {
		for ; len(row) >= bounds.series; dropped++ {
			first := slices.MinFunc(row, func(a, b evidence.Series) int { return cmp.Compare(endOf(a), endOf(b)) })
			row = slices.DeleteFunc(row, func(s evidence.Series) bool { return s.ID == first.ID })
		}
		i, row = len(row), append(row, evidence.Series{})
	}
	extend(&row[i], part)
	compact(row, bounds.samples)
	return row, dropped
}

// extend is [evidence.Series.Extend] for parts that come in any order, as they do through several instances.
func extend(s *evidence.Series, part evidence.Series) {
	end := endOf(*s)
	if len(part.Samples) > 0 && endOf(part) < end && s.Encoder != nil {
		part.Encoder = nil // the series has a newer one
	}
	if s.Observer == evidence.Player {
		part.Samples = slices.Clone(part.Samples)
		yieldToStall(s.Samples, part.Samples)
		yieldToStall(part.Samples, s.Samples)
	}
	if len(s.Samples) > 0 && len(part.Samples) > 0 && part.Samples[0].From < s.Samples[len(s.Samples)-1].From {
		known := s.Samples
		missing := slices.DeleteFunc(slices.Clone(part.Samples), func(sample evidence.Sample) bool { return covers(known, sample) })
		s.Samples, part.Samples = nil, slices.Concat(known, missing)
		slices.SortStableFunc(part.Samples, func(a, b evidence.Sample) int { return cmp.Compare(a.From, b.From) })
	}
	s.Extend(part)
	if s.Observer != evidence.Ingest {
		s.Samples = mergeRuns(s.Samples, func(a, b evidence.Sample) bool { return !a.Troubled() && a.Upstream != evidence.Publisher })
	}
}

// yieldToStall shortens the good end of a player's samples if others have a stall at that time. An API that stops assumes that
// its players play on, but the reports of a stall may come later, or to another instance.
func yieldToStall(samples, others []evidence.Sample) {
	if len(samples) == 0 {
		return
	}
	last := &samples[len(samples)-1]
	i := slices.IndexFunc(others, func(s evidence.Sample) bool { return s.StalledMs > 0 && s.From > last.From })
	if i >= 0 && !last.Troubled() && last.To-others[i].From <= cmcd.MaxAssumed.Milliseconds() {
		last.To = min(last.To, others[i].From)
	}
}

// covers reports whether one of some samples, which are in order, has the middle of another.
func covers(samples []evidence.Sample, other evidence.Sample) bool {
	middle := middleOf(other)
	i := sort.Search(len(samples), func(i int) bool { return samples[i].To > middle })
	return i < len(samples) && samples[i].From <= middle
}

func middleOf(s evidence.Sample) int64 { return s.From + s.LengthMs()/2 }

// mergeRuns merges the neighbours that are [evidence.Alike] and that wanted accepts. Only what arrives from the encoder makes the
// chart of a stream, so an hour without trouble at any other observer needs just one sample.
func mergeRuns(samples []evidence.Sample, wanted func(a, b evidence.Sample) bool) []evidence.Sample {
	merged := samples[:min(len(samples), 1)]
	for _, next := range samples[len(merged):] {
		if last := &merged[len(merged)-1]; wanted(*last, next) && evidence.Alike(*last, next) {
			*last = last.Merge(next)
		} else {
			merged = append(merged, next)
		}
	}
	return merged
}

// compact merges samples of the longest series until all together have at most limit, or each has one.
func compact(row []evidence.Series, limit int) {
	within := func(each int) (total int) {
		for _, s := range row {
			total += min(len(s.Samples), each)
		}
		return total
	}
	each := sort.Search(maxSeriesSamples, func(each int) bool { return within(each+1) > limit })
	for i := range row {
		row[i].Compact(each)
	}
}

// endOf returns when the last sample of a series ends; 0 = it has none.
func endOf(s evidence.Series) int64 {
	if len(s.Samples) == 0 {
		return 0
	}
	return s.Samples[len(s.Samples)-1].To
}

// spanOf returns when the first sample of some series begins and the last one ends; 0 = they have none.
func spanOf(all []evidence.Series) (first, last int64) {
	for _, s := range all {
		if len(s.Samples) > 0 {
			first, last = min(cmp.Or(first, s.Samples[0].From), s.Samples[0].From), max(last, endOf(s))
		}
	}
	return first, last
}

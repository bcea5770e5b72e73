package diagnosis

import (
	"sort"
	"time"

	"github.com/moqmesh/moqmesh/internal/evidence"
)

// slackMs allows for clocks that differ, and for the time that media takes from one observer to the next.
const slackMs = 1500

// span is a time between two Unix times in milliseconds.
type span struct{ from, to int64 }

func spanOf(s evidence.Sample) span { return span{s.From, s.To} }

func (s span) length() int64 { return s.to - s.from }

func (s span) widened() span { return span{s.from - slackMs, s.to + slackMs} }

func (s span) union(other span) span { return span{min(s.from, other.from), max(s.to, other.to)} }

func (s span) overlap(other span) int64 { return max(0, min(s.to, other.to)-max(s.from, other.from)) }

// indexes returns the range of a series' samples that overlap a span.
func indexes(s *evidence.Series, in span) (first, end int) {
	first = sort.Search(len(s.Samples), func(i int) bool { return s.Samples[i].To > in.from })
	end = sort.Search(len(s.Samples), func(i int) bool { return s.Samples[i].From >= in.to })
	return first, max(first, end)
}

// during returns the samples of a series that overlap a span.
func during(s *evidence.Series, in span) []evidence.Sample {
	first, end := indexes(s, in)
	return s.Samples[first:end]
}

func finalSample(s *evidence.Series) evidence.Sample { return s.Samples[len(s.Samples)-1] }

// sum merges samples.
func sum(samples []evidence.Sample) evidence.Sample {
	return (&evidence.Series{Samples: samples}).Total()
}

// signs merges the samples that show trouble. Good ones are left out, because a long one would dilute the loss of the others.
func signs(samples []evidence.Sample) (total evidence.Sample) {
	for _, s := range samples {
		switch {
		case !s.Troubled():
		case total.To == 0:
			total = s
		default:
			total = total.Merge(s)
		}
	}
	return total
}

// stall is one sample of a series.
type stall struct {
	series *evidence.Series
	index  int
}

func (s stall) sample() evidence.Sample { return s.series.Samples[s.index] }

// harmAround returns the harm of the sample and of those that it touches, since a stall can lie across several.
func (s stall) harmAround(harm func(evidence.Sample) int64) (ms int64) {
	for _, sample := range during(s.series, spanOf(s.sample()).widened()) {
		ms += harm(sample)
	}
	return ms
}

// view is what some series, which stand at one point of the path, have measured in a span.
type view struct {
	// series is the one with the longest stall, or else the last one with a sample; nil = none has any.
	series *evidence.Series
	// signs are those of that series.
	signs evidence.Sample
	worst stall // its sample with the longest stall
	// covered says that the series have samples for the whole span.
	covered bool
	// stopped is a series that has broken off just before or within the span, without an end; nil = none has.
	stopped *evidence.Series
	// awaited says that samples for the span may still be on their way.
	awaited bool
}

// look returns what series have measured in a span.
func look(now time.Time, candidates []*evidence.Series, in span) (v view) {
	var coveredMs int64
	for _, s := range candidates {
		v.noteSilence(now, s, in)
		first, end := indexes(s, in.widened())
		if first == end {
			continue
		}
		worst := stall{s, first}
		for i := first; i < end; i++ {
			coveredMs += spanOf(s.Samples[i]).overlap(in)
			if s.Samples[i].StalledMs > worst.sample().StalledMs {
				worst.index = i
			}
		}
		if found := signs(s.Samples[first:end]); severity(found) >= severity(v.signs) {
			v.series, v.signs, v.worst = s, found, worst
		}
	}
	v.covered = v.series != nil && coveredMs >= in.length()-slackMs
	return v
}

// severity orders the series of a view.
func severity(s evidence.Sample) int64 {
	ms := s.StalledMs + s.PausedMs + s.WaitedMs
	if s.Troubled() {
		ms++
	}
	return ms
}

// noteSilence checks whether an open series ends before a span does. A process that dies loses what waited in its outbox.
func (v *view) noteSilence(now time.Time, s *evidence.Series, in span) {
	delay := streamSettle
	if s.Observer.OfViewer() {
		delay = Settle
	}
	last := finalSample(s).To
	switch {
	case s.Ended || last >= in.to || last < in.from-delay.Milliseconds():
	case now.UnixMilli()-last < delay.Milliseconds():
		v.awaited = true
	default:
		v.stopped = s
	}
}

// explains reports whether a hold-up further upstream is long enough to have caused a stall. Players have different buffers,
// and wait for a key frame after a stall, so the two need not be equal.
func explains(upstreamMs, stalledMs int64) bool {
	return upstreamMs > 0 && 2*upstreamMs+evidence.JitterBuffer.Milliseconds() >= stalledMs
}

// stalledThroughout reports whether a stall has filled a sample, and so goes on from the one before into the one after.
func stalledThroughout(s evidence.Sample) bool { return s.StalledMs >= s.LengthMs()*9/10 }

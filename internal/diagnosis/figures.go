package diagnosis

import (
	"maps"
	"math"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/evidence"
)

// bin has the shares of samples that fall into one step of a chart.
type bin struct {
	ms, stalledMs, bytes, frames, packets, lost float64
	rttMs                                       int64
}

// bins spreads the samples of a series evenly over the steps of a period, and returns them by the start of their step.
func bins(s *evidence.Series, period span, step time.Duration) map[int64]bin {
	stepMs := max(step.Milliseconds(), 1)
	out := make(map[int64]bin)
	for _, sample := range during(s, period) {
		from, to := max(sample.From, period.from), min(sample.To, period.to)
		for start := from - from%stepMs; start < to; start += stepMs {
			ms := float64(spanOf(sample).overlap(span{start, start + stepMs}))
			share := ms / float64(max(sample.LengthMs(), 1))
			out[start] = out[start].plus(bin{
				ms: ms, stalledMs: share * float64(sample.StalledMs), bytes: share * float64(sample.Bytes), frames: share * float64(sample.Frames),
				packets: share * float64(sample.Packets), lost: share * float64(sample.LostPackets), rttMs: sample.RTTMs,
			})
		}
	}
	return out
}

func (b bin) plus(other bin) bin {
	return bin{
		ms: b.ms + other.ms, stalledMs: b.stalledMs + other.stalledMs, bytes: b.bytes + other.bytes, frames: b.frames + other.frames,
		packets: b.packets + other.packets, lost: b.lost + other.lost, rttMs: max(b.rttMs, other.rttMs),
	}
}

// points makes a chart. Its rates are the means of the series in flows, and its stalls the longest of those in stalls.
func points(q Question, step time.Duration, flows, stalls []*evidence.Series) []apitypes.QualityPoint {
	steps := make(map[int64]bin)
	for _, s := range flows {
		for start, b := range bins(s, q.period(), step) {
			b.stalledMs = 0
			steps[start] = steps[start].plus(b)
		}
	}
	for _, s := range stalls {
		for start, b := range bins(s, q.period(), step) {
			merged := steps[start]
			merged.stalledMs = max(merged.stalledMs, b.stalledMs)
			steps[start] = merged
		}
	}
	out := make([]apitypes.QualityPoint, 0, len(steps))
	for _, start := range slices.Sorted(maps.Keys(steps)) {
		out = append(out, steps[start].point(start))
	}
	return out
}

func (b bin) point(start int64) apitypes.QualityPoint {
	p := apitypes.QualityPoint{Start: moment(start), StalledS: seconds(int64(b.stalledMs)), RTTMs: b.rttMs}
	if b.ms > 0 {
		p.Bitrate, p.FrameRate = int64(math.Round(8000*b.bytes/b.ms)), math.Round(10_000*b.frames/b.ms)/10
	}
	if b.packets > 0 {
		p.Loss = roundShare(min(1, b.lost/b.packets))
	}
	return p
}

func roundShare(share float64) float64 { return math.Round(10_000*share) / 10_000 }

// Points returns the chart of the stream.
func (p *Path) Points(q Question, step time.Duration) []apitypes.QualityPoint {
	return points(q, step, p.entries(q.period()), p.all)
}

// ViewerPoints returns the chart of a viewer.
func ViewerPoints(q Question, series []evidence.Series, step time.Duration) []apitypes.QualityPoint {
	v := newViewer(series)
	return points(q, step, v.sessions, v.players)
}

// Describe sums up the series of a viewer in the period. It leaves the verdict to [Path.Viewer].
func Describe(q Question, series []evidence.Series) (out apitypes.Viewer) {
	v := newViewer(series)
	sessions, session := totals(v.sessions, q.period())
	players, player := totals(v.players, q.period())
	if player != nil {
		out.Subject, out.Transport, out.StartupMs, out.Reports = player.Subject, player.Transport, player.StartupMs, true
		out.Stalls, out.StalledS, out.DroppedFrames = players.Stalls, seconds(players.StalledMs), players.DroppedFrames
	}
	if session != nil {
		out.Subject, out.Transport, out.Region = session.Subject, session.Transport, q.region(session.Node)
		out.Loss, out.RTTMs, out.DroppedGroups = roundShare(sessions.Loss()), sessions.RTTMs, sessions.DroppedGroups
	}
	if session != nil && q.Operator {
		out.Node = session.Node
	}
	if all, last := totals(slices.Concat(v.sessions, v.players), q.period()); last != nil {
		out.FirstSeen, out.LastSeen = moment(all.From), moment(all.To)
	}
	out.WatchedS = seconds(coveredMs(v.witnesses(), q.period()))
	return out
}

// totals returns the sum of some series in a span, and the series that ends last; nil = they have no samples there.
func totals(all []*evidence.Series, in span) (total evidence.Sample, last *evidence.Series) {
	for _, s := range all {
		samples := during(s, in)
		if len(samples) == 0 {
			continue
		}
		one := sum(samples)
		if last == nil {
			total, last = one, s
			continue
		}
		if one.To >= total.To {
			last = s
		}
		total = total.Merge(one)
	}
	return total, last
}

// coveredMs adds up the time within a span that series have samples for.
func coveredMs(all []*evidence.Series, in span) (ms int64) {
	for _, s := range all {
		for _, sample := range during(s, in) {
			ms += spanOf(sample).overlap(in)
		}
	}
	return ms
}

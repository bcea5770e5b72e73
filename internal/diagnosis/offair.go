package diagnosis

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/evidence"
)

// Nothing is measured while a broadcast is off the air. How its last series ended tells an interruption from the end of a show.

// maxInterruptionMs is the longest time off the air that counts against a show. What begins later is another show.
var maxInterruptionMs = Margin.Milliseconds()

// maxRestartMs is the same for a publisher without an ingest. A program such as "moqmesh publish" ends its media in order even
// if its encoder has crashed, so only a quick return shows that the show was not over.
const maxRestartMs = 15_000

// interruption is a time in which a show was off the air, although it was not over.
type interruption struct {
	entry *evidence.Series // the last one before it: of an ingest, or of a publisher's relay
	span
}

// breaksOff reports whether the end of an entry's series has interrupted its show. gapMs is the time until the next series, or
// negative if there is none. An encoder that closes its connection for good has ended its show.
func breaksOff(entry *evidence.Series, gapMs int64) bool {
	switch why := finalSample(entry).Switch; {
	case !entry.Ended:
		return false
	case entry.Observer == evidence.Relay:
		return why == evidence.Finished && gapMs >= 0 && gapMs <= maxRestartMs
	default:
		return why == evidence.Stopped || why == evidence.Closed && gapMs >= 0 && gapMs <= maxInterruptionMs
	}
}

// findInterruptions returns the times after the series of ingests and of publishers' relays broke off.
func findInterruptions(now time.Time, ingests, relays []*evidence.Series) (found []interruption) {
	note := func(last *evidence.Series, untilMs, gapMs int64) {
		final := finalSample(last)
		if !breaksOff(last, gapMs) {
			return
		}
		offAir := span{final.To, min(untilMs, final.To+maxInterruptionMs)}
		if offAir = untilRelayed(offAir, matching(relays, last.Path, false)); offAir.length() > 0 {
			found = append(found, interruption{last, offAir})
		}
	}
	entries := slices.Clone(ingests)
	for _, s := range relays {
		if fromPublisher(s) && !measured(ingests, span{s.Samples[0].From, finalSample(s).To}) {
			entries = append(entries, s)
		}
	}
	byStart := func(a, b *evidence.Series) int { return cmp.Compare(a.Samples[0].From, b.Samples[0].From) }
	latest := make(map[string]*evidence.Series) // by path, the series that reaches furthest
	for _, s := range slices.SortedStableFunc(slices.Values(entries), byStart) {
		before := latest[s.Path]
		if before != nil {
			note(before, s.Samples[0].From, s.Samples[0].From-finalSample(before).To)
		}
		if before == nil || finalSample(s).To > finalSample(before).To {
			latest[s.Path] = s
		}
	}
	for _, path := range slices.Sorted(maps.Keys(latest)) {
		note(latest[path], now.Add(-streamSettle).UnixMilli(), -1) // the next series may be on its way
	}
	return found
}

// untilRelayed ends a time off the air when a relay has the broadcast again, as from a standby that needs no ingest.
func untilRelayed(offAir span, relays []*evidence.Series) span {
	// A relay's last samples of the ingest's media can reach into that time.
	afterwards := span{offAir.from + 2*evidence.Interval.Milliseconds(), offAir.to}
	for _, s := range relays {
		for _, sample := range during(s, afterwards) {
			if sample.Frames > 0 && sample.StalledMs == 0 {
				offAir.to = min(offAir.to, sample.From)
			}
		}
	}
	return offAir
}

// samples returns what the entry would have measured during an interruption: a stall, once the buffer has run out.
func (i interruption) samples() (all []evidence.Sample) {
	count := (i.length()-1)/evidence.Interval.Milliseconds() + 1
	final := finalSample(i.entry)
	why := final.Switch
	if why == evidence.Finished {
		why = evidence.Closed
	}
	for n := range count {
		sample := evidence.Sample{From: i.from + n*i.length()/count, To: i.from + (n+1)*i.length()/count, Upstream: final.Upstream, Switch: why}
		sample.StalledMs = spanOf(sample).overlap(span{i.from + evidence.JitterBuffer.Milliseconds(), i.to})
		all = append(all, sample)
	}
	return all
}

// interruptionFaults returns the faults of the interruptions that began while the viewer watched, at times about which no player has
// reported. A player takes a server that shuts down for the end of the show.
func (v viewer) interruptionFaults(in span) (found []fault) {
	for _, i := range v.path.interruptions {
		justBefore := span{i.from - slackMs, i.from}
		if i.overlap(in) > 0 && measured(v.witnesses(), justBefore) {
			found = append(found, v.path.faultsAt(v.now, i.entry, span{max(i.from, in.from), min(i.to, in.to)})...)
		}
	}
	return v.unreported(found)
}

// interrupted returns the entries whose shows were off the air in a span. Relays and HLS servers may have no series then.
func (p *Path) interrupted(in span) (entries []*evidence.Series) {
	for _, i := range p.interruptions {
		if i.overlap(in) > 0 {
			entries = append(entries, i.entry)
		}
	}
	return entries
}

// justOver reports whether a span lies shortly after the proper end of a show.
func (p *Path) justOver(in span) bool {
	recently := span{in.to - Margin.Milliseconds(), in.to}
	var ended bool
	for _, s := range p.entries(recently) {
		if len(during(s, recently)) == 0 {
			continue
		}
		if final := finalSample(s); !s.Ended || final.Switched() || final.To > in.from+slackMs {
			return false
		}
		ended = true
	}
	return ended
}

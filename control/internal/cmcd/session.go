package cmcd

import (
	"cmp"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/evidence"
)

const (
	// minStallMs is the shortest rebuffering that counts. Media elements say "waiting" for a few frames when they cross a gap.
	minStallMs = 200
	// minBufferMs is the buffer from which a stalled player has had something to show. CTA-5004-B rounds bl to 100 ms.
	minBufferMs = 300
	// maxUnconfirmedMs is for how long a stall is taken to go on when its player reports only changes. It may have been closed.
	maxUnconfirmedMs = 30_000
)

// What a player can claim.
const (
	maxBackdatingMs = 30_000 // before its first request
	maxFrameRate    = 240
	maxKbps         = 100_000_000
	maxLatencyMs    = 24 * 3600_000
	maxStartupMs    = 600_000
)

// unnamedError stands for a fatal error without ec.
const unnamedError = "fatal"

// session turns the reports with one sid into samples. The time between two reports is one sample, unless the player was
// starting, seeking, paused or hidden. The zero value is ready for use.
//
// Stalls come from the totals bsda and bsa. hls.js 1.7 and Shaka Player 5.3 send neither, so theirs come from the times at
// which sta changes.
type session struct {
	order sequencer
	clock clock

	last       Report // with the state and the bitrate of earlier ones, where it has none
	until      int64  // up to when there are samples, on our clock; 0 = no report has been read
	stalled    bool   // the last report was in a stall
	stallBegan int64  // when that began
	stallShown bool   // a sample has counted it
	periodic   bool   // the player reports at intervals
	counted    totals // the player's totals that samples have covered
	ahead      totals // what samples have counted from states since those totals last grew

	startedAt int64 // when the player began to start; 0 = unknown
	startupMs int64
}

type totals struct{ stalls, stalledMs, droppedFrames int64 }

// add reads the reports of one request, and returns how many of them were new.
func (p *session) add(now time.Time, reports []Report) (fresh int) {
	for _, r := range reports {
		if r.Event != responseEvent && !p.order.passed(r) {
			p.clock.observe(now.UnixMilli(), r)
		}
	}
	return p.order.add(now, reports)
}

// take returns the samples that are new at now.
func (p *session) take(now time.Time) (samples []evidence.Sample) {
	for _, r := range p.order.release(now) {
		if r.Event == responseEvent { // its ts is that of a request, and its keys are about one object
			continue
		}
		at := min(r.Time+p.clock.offset, now.UnixMilli())
		if p.until == 0 {
			p.begin(max(at, now.UnixMilli()-maxBackdatingMs), r)
		}
		samples = append(samples, p.step(max(at, p.until), r)...)
	}
	if p.unconfirmed() && now.UnixMilli()-p.until >= evidence.Interval.Milliseconds() {
		samples = append(samples, p.carryOn(min(now.UnixMilli(), p.stallBegan+maxUnconfirmedMs))...)
	}
	return samples
}

// carryOn returns the samples up to a time, if nothing has changed since the last report.
func (p *session) carryOn(at int64) []evidence.Sample {
	same := p.last
	same.Event = ""
	return p.step(max(at, p.until), same)
}

// unconfirmed reports whether a stall goes on that no report will tell of before it ends.
func (p *session) unconfirmed() bool {
	return p.stalled && !p.periodic && p.last.StalledMs == absent && p.until < p.stallBegan+maxUnconfirmedMs
}

// pending reports whether take may return samples without another report.
func (p *session) pending() bool { return len(p.order.held) > 0 || p.unconfirmed() }

// begin takes the first report as the baseline. That is in the middle of a session if the API has restarted. A stall is
// counted by the process that hears of its beginning.
func (p *session) begin(at int64, r Report) {
	p.until = at
	p.counted = totals{max(r.Stalls, 0), max(r.StalledMs, 0), max(r.DroppedFrames, 0)}
	if r.State == rebuffering && (r.Sequence > 0 || r.StalledMs != absent) {
		p.stalled, p.stallBegan, p.stallShown = true, at, r.Event != stateEvent
		if !p.stallShown && r.Stalls > 0 {
			p.counted.stalls--
		}
	}
}

// step moves on to a report that was made at a time on our clock.
func (p *session) step(at int64, r Report) (samples []evidence.Sample) {
	r.State = cmp.Or(r.State, p.last.State)
	if r.BitrateKbps == absent { // hls.js sends it only when it changes
		r.BitrateKbps = p.last.BitrateKbps
	}
	r.HLS = r.HLS || p.last.HLS
	stalled := p.stalledAt(r)
	if at > p.until {
		switch s, watched := p.sample(at, r, stalled); {
		case watched && stalled && !p.stalled:
			samples = splitAtStall(s)
		case watched:
			samples = append(samples, s)
		}
		p.until = at
	}
	if code := p.newError(r); code != "" {
		samples = append(samples, evidence.Sample{From: p.until, To: p.until + 1, Screen: evidence.Screen{Error: code}})
		p.until++
	}
	if stalled && !p.stalled {
		p.stallBegan, p.stallShown = at, len(samples) > 0 && samples[len(samples)-1].Stalls > 0
	}
	p.noteStart(at, r)
	p.last, p.stalled = r, stalled
	p.periodic = p.periodic || r.Event == intervalEvent
	return samples
}

// stalledAt reports whether the player is in a stall at r. Against CTA-5004-B, hls.js and Shaka Player also say "rebuffering"
// while they start or seek, so a stall has to follow playing. They seek by themselves to get out of one, which does not end it.
func (p *session) stalledAt(r Report) bool {
	switch {
	case r.Hidden:
		return false
	case r.StalledMs != absent:
		return r.State == rebuffering
	case r.State == rebuffering:
		return p.stalled || p.last.State == playing
	}
	return p.stalled && r.State == seeking
}

// sample returns what happened between the last report and r, and whether anybody was watching.
func (p *session) sample(at int64, r Report, stalled bool) (s evidence.Sample, watched bool) {
	s = evidence.Sample{From: p.until, To: at}
	length := s.LengthMs()
	grown := p.grow(r)
	if r.StalledMs != absent && (grown.stalledMs > 0 || !stalled) {
		s.StalledMs = grown.stalledMs - p.ahead.stalledMs
		s.Stalls = grown.stalls - p.ahead.stalls
		if r.Stalls == absent && s.StalledMs > 0 && !p.stalled {
			s.Stalls = 1
		}
		p.ahead, p.stallShown = totals{}, p.stallShown || s.Stalls > 0
	} else {
		s.StalledMs, s.Stalls = p.stallByStates(at, r, stalled)
		p.ahead.stalledMs += s.StalledMs
		p.ahead.stalls += s.Stalls
	}
	s.StalledMs = clamp(s.StalledMs, length)
	s.Stalls = clamp(s.Stalls, 1+length/minStallMs)
	if p.hadMedia(r) {
		s.BufferedStallMs = s.StalledMs
	}
	s.DroppedFrames = clamp(grown.droppedFrames, 1+length*maxFrameRate/1000)
	s.Bitrate = clamp(r.BitrateKbps, maxKbps) * 1000
	s.Throughput = clamp(r.ThroughputKbps, maxKbps) * 1000
	s.LatencyMs = clamp(r.LatencyMs, maxLatencyMs)

	wasWatching := !p.last.Hidden && (p.last.State == playing || p.stalled)
	return s, wasWatching || !r.Hidden && s.StalledMs > 0 // the report that said "playing" may be lost
}

// splitAtStall separates a stall that has just begun from the good time before it. A player notices one only after a moment.
func splitAtStall(s evidence.Sample) []evidence.Sample {
	if s.Stalls != 1 || s.StalledMs == 0 || s.StalledMs == s.LengthMs() {
		return []evidence.Sample{s}
	}
	good := s
	good.To -= s.StalledMs
	good.StalledMs, good.BufferedStallMs, good.Stalls = 0, 0, 0
	s.From, s.DroppedFrames = good.To, 0
	return []evidence.Sample{good, s}
}

// grow returns by how much the totals of r exceed those counted so far, and counts them. A total that falls has started anew.
func (p *session) grow(r Report) totals {
	grow := func(counted *int64, total int64) (by int64) {
		if total != absent {
			by = max(total-*counted, 0)
			*counted = total
		}
		return by
	}
	return totals{
		stalls:        grow(&p.counted.stalls, r.Stalls),
		stalledMs:     grow(&p.counted.stalledMs, r.StalledMs),
		droppedFrames: grow(&p.counted.droppedFrames, r.DroppedFrames),
	}
}

// stallByStates returns the stalled time between the last report and r, and whether that is a stall not yet counted.
func (p *session) stallByStates(at int64, r Report, stillStalled bool) (ms, stalls int64) {
	if !p.stalled || !stillStalled && at-p.stallBegan < minStallMs {
		return 0, 0
	}
	ms = at - p.until
	if r.State == playing && r.Event != stateEvent { // the report of its end is lost
		ms /= 2
	}
	if !p.stallShown {
		p.stallShown, stalls = true, 1
	}
	return ms, stalls
}

// hadMedia reports whether the player had something to show during the stall between the last report and r. Only a bl from
// within the stall tells.
func (p *session) hadMedia(r Report) bool {
	var buffers []int64
	for _, report := range []Report{p.last, r} {
		if report.State == rebuffering {
			buffers = append(buffers, report.BufferMs)
		}
	}
	if len(buffers) == 0 || slices.Min(buffers) < minBufferMs {
		return false
	}
	// hls.js updates bl only when it appends media, so it repeats its last full buffer while it starves.
	return r.StalledMs != absent || len(buffers) == 2 && buffers[1] > buffers[0]
}

// newError returns the code of a fatal error that r is the first to tell of, or the first to name.
func (p *session) newError(r Report) string {
	if r.State != failed || p.last.State == failed && (r.Error == "" || r.Error == p.last.Error) {
		return ""
	}
	return cmp.Or(r.Error[:min(len(r.Error), evidence.MaxName)], unnamedError)
}

// noteStart finds the time to the first frame. Without msd, which hls.js does not send, that is from "starting" to "playing".
func (p *session) noteStart(at int64, r Report) {
	switch {
	case r.StartupMs != absent:
		p.startupMs = max(clamp(r.StartupMs, maxStartupMs), 1)
	case r.State == starting:
		p.startedAt = cmp.Or(p.startedAt, at)
	case r.State == playing && p.startedAt != 0 && p.startupMs == 0 && r.StalledMs == absent:
		p.startupMs = max(clamp(at-p.startedAt, maxStartupMs), 1)
	case r.State == preloading:
		p.startedAt = 0
	}
}

func clamp(n, highest int64) int64 { return min(max(n, 0), highest) }

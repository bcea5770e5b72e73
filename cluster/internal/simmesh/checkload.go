package simmesh

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/cluster/internal/simscript"
)

const (
	// settleTime is how long after a step a mesh may take to spread its load.
	settleTime = 10 * time.Second
	// inTime is the longest delay of a frame that is in time. One frame in a hundred may take longer.
	inTime = time.Second
	// Broadcasts may return to a full link for trialTime, once in trialEvery.
	trialEvery, trialTime = 30 * time.Second, 5 * time.Second
	// Each broadcast has to get fairShare of an equal share of a link, in any period of shareTime or more.
	fairShare, shareTime = 0.7, 30 * time.Second
	// packetBits is the size of a full packet.
	packetBits = 8 * 1400
	// unlimited is the bandwidth of a link that is not narrow.
	unlimited = math.MaxInt32
)

// period is the time since the last step began or ended.
type period struct {
	began   time.Duration
	moves   []time.Duration // when relays with viewers changed a route
	returns []time.Duration // when a broadcast began to cross a full link
}

// bandwidth returns what the link has for media in bit/s; 0 if it has another fault than being narrow.
func (l *scriptLink) bandwidth() int {
	if !l.connected() || slices.ContainsFunc(l.faults, func(s *simscript.Step) bool { return s.Verb != "narrow" }) {
		return 0
	}
	return max(cmp.Or(8*l.line().Rate, unlimited)-simscript.ProbeTraffic, 0)
}

// fullLinks returns the links that work, but cannot carry all broadcasts.
func (j *judge) fullLinks() []*scriptLink {
	load := j.settings.Load()
	return slices.DeleteFunc(slices.Clone(j.links), func(l *scriptLink) bool { return l.bandwidth() == 0 || l.bandwidth() >= load })
}

// crossing is a broadcast on a link.
type crossing struct {
	path string
	link *scriptLink
}

// sampleLoad follows the routes of relays with viewers while links are full.
func (j *judge) sampleLoad() {
	full, crossings := j.fullLinks(), map[crossing]bool{}
	for _, v := range j.watching() {
		for _, path := range j.paths {
			for _, l := range j.followRoute(v.relay(), path, len(full) > 0 || j.uplinkImpaired()) {
				crossings[crossing{path, l}] = true
			}
		}
	}
	for c := range crossings {
		if !j.crossings[c] && slices.Contains(full, c.link) {
			j.period.returns = append(j.period.returns, j.now())
			break
		}
	}
	j.crossings = crossings
}

func (j *judge) uplinkImpaired() bool {
	return slices.ContainsFunc(j.publishers, func(p *scriptPublisher) bool { return !p.left && len(p.uplink.faults) > 0 })
}

// followRoute returns the links over which a relay, which can be nil, gets a path. With count, a change is a switch.
func (j *judge) followRoute(r *Relay, path string, count bool) (links []*scriptLink) {
	if r == nil {
		return nil
	}
	key := r.name + " " + path
	at := r
	for _, id := range slices.Backward(j.serving[key]) {
		from := j.relayOf(id)
		if l := j.between(from, at); l != nil {
			links = append(links, l)
		}
		at = from
	}
	if before, known := j.followed[key]; count && known && !slices.Equal(before, links) {
		j.period.moves = append(j.period.moves, j.now())
		j.verdict.Switches++
		if j.verdict.Switches > j.settings.Int("switches", math.MaxInt) {
			j.fail(Churn, "%d switches", j.verdict.Switches)
		}
	}
	j.followed[key] = links
	return links
}

// endPeriod judges the time since the last step, if a link was too narrow for long enough. Call it before the next step
// takes effect.
func (j *judge) endPeriod() {
	ended := j.period
	j.period = period{began: j.now()}
	from := ended.began + j.settings.Duration("settle", settleTime)
	j.steps = append(j.steps, j.now())
	for _, l := range j.links {
		from = max(from, l.recovered)
	}
	full := j.fullLinks()
	if len(full) == 0 || len(j.publishers) != 1 || j.now()-from < settleTime {
		return
	}
	j.checkChurn(from, ended, len(full))
	for _, v := range j.watching() {
		switch {
		case slices.ContainsFunc(full, func(l *scriptLink) bool { return j.hasRoomBeside(v, l) }):
			j.countInTime(v, from)
		case len(full) == 1 && j.widest(v, nil, 0) > 0 && j.now()-from >= shareTime:
			j.checkShares(v, from, full[0].bandwidth()/len(j.paths))
		}
	}
}

// settled returns when the script's "settle" after the last step is over. Stalls count from then.
func (j *judge) settled() time.Duration {
	if !j.settings.Has("settle") {
		return -never
	}
	return j.period.began + j.settings.Duration("settle", 0)
}

// settling reports whether a time is so close to a step that the script's "settle" excuses a lost frame.
func (j *judge) settling(at time.Duration) bool {
	settle := j.settings.Duration("settle", 0)
	return settle > 0 && slices.ContainsFunc(j.steps, func(step time.Duration) bool { return step-coverBefore <= at && at < step+settle })
}

// widest returns the bandwidth of the widest path to a viewer, if one link had another bandwidth.
func (j *judge) widest(v *scriptViewer, changed *scriptLink, bandwidth int) int {
	negated := map[*Relay]int{}
	for r := range j.publishers[0].healthySince {
		negated[r] = -unlimited
	}
	relax(j.links, negated, func(width int, l *scriptLink, _ *Relay) int {
		if l == changed {
			return max(width, -bandwidth)
		}
		return max(width, -l.bandwidth())
	})
	return -negated[v.relay()]
}

// hasRoomBeside reports whether one other route to a viewer has room for what a link cannot carry, and a quarter more.
func (j *judge) hasRoomBeside(v *scriptViewer, full *scriptLink) bool {
	load := j.settings.Load()
	return j.widest(v, full, unlimited) >= load && j.widest(v, full, 0) >= j.settings.Excess(full.bandwidth())*5/4
}

// countFrames returns how many video frames were sent from a time on, and how many of them arrived within a delay.
func (j *judge) countFrames(r *reader, from, delay time.Duration) (due, arrived int) {
	for frame, sent := range j.publishers[0].writers[r.trackID].sent {
		if sent < from || sent > j.now()-delay-sampleEvery {
			continue
		}
		due++
		if took, ok := r.delays[frame]; ok && took <= delay {
			arrived++
		}
	}
	return due, arrived
}

func (j *judge) countInTime(v *scriptViewer, from time.Duration) {
	for _, r := range v.videos {
		due, arrived := j.countFrames(r, from, inTime)
		v.due += due
		v.inTime += arrived
	}
}

// checkInTime judges the frames of all periods in which a viewer had room beside a full link.
func (j *judge) checkInTime() {
	for _, v := range j.viewers {
		j.verdict.Due += v.due
		j.verdict.InTime += v.inTime
		if v.due-v.inTime > v.due/100 {
			j.fail(Late, "%.1f %% of the frames were in time at %s", 100*float64(v.inTime)/float64(v.due), v.step.Target)
		}
	}
}

// checkShares judges a viewer whose only way leads over a full link. equal is an equal share of that, in bit/s.
func (j *judge) checkShares(v *scriptViewer, from time.Duration, equal int) {
	gop := float64(j.settings.Int("gop", 10))
	groupsPerSecond := float64(j.settings.Int("fps", 10)) / gop
	for i, path := range j.paths {
		due, arrived := j.countFrames(v.video(path), from, settleTime)
		bitrate := float64(j.settings.Bitrate(i))
		if spare := float64(equal) - bitrate/gop; spare < groupsPerSecond*packetBits/2 {
			continue // groups get whole packets, so a share that barely carries their first frame often finishes none
		}
		owed := min(1, float64(equal)/bitrate)
		owed = math.Floor(owed*gop) / gop // the rest of a share goes into a frame that is never finished
		if float64(arrived) < fairShare*owed*float64(due) {
			j.fail(Unfair, "%s got %d of %d frames, where an equal share carries %.0f %%", v.label(v.video(path)), arrived, due, 100*owed)
		}
	}
}

// checkChurn allows one trial for each full link in trialEvery. Any other move has to follow a trial or a step within that
// time.
func (j *judge) checkChurn(from time.Duration, p period, fullLinks int) {
	var trials []time.Duration
	for _, at := range p.returns {
		if at < from || len(trials) > 0 && at-trials[len(trials)-1] <= trialTime {
			continue
		}
		if n := len(trials) - fullLinks; n >= 0 && at-trials[n] < trialEvery {
			j.fail(Churn, "broadcasts moved to a full link at %s, and again at %s", seconds(trials[n]), seconds(at))
		}
		trials = append(trials, at)
	}
	for _, at := range p.moves {
		explains := func(cause time.Duration) bool { return cause-trialTime <= at && at < cause+trialEvery+trialTime }
		if at >= from && !explains(from) && !slices.ContainsFunc(trials, explains) {
			j.fail(Churn, "a route changed at %s, long after the last trial", seconds(at))
		}
	}
}

package media

import (
	"slices"
	"time"
)

const (
	// minStep is the least jump of a track's time that counts as a step of its clock.
	minStep = 80 * time.Millisecond
	// stepWait is how long a step waits for the other tracks to make it too, beyond how far they usually lag.
	stepWait = 300 * time.Millisecond
	// maxAlone is how far a track may advance without the others and still be compared with them.
	maxAlone = time.Second
	// steadyFrames is how many regular intervals show that video has a frame rate, and is not slides.
	steadyFrames = 8
	// maxWaiting bounds, with MaxFrame, the samples that wait behind a step.
	maxWaiting = 1024
)

// lipSync keeps audio and video together when the clock of one of them steps or drifts.
//
// Sources interleave their tracks, so a track's lead over the others at its arrival stays in a narrow range, in a file as on a
// network. When the time of a track jumps and its lead stays in that range, the others have covered the time: it has a hole. When
// the lead jumps too, its samples wait. If the others then make the same jump, it was the source's. If not, it is taken out.
type lipSync struct {
	next     func(arrived time.Time, t *Track, s Sample) error
	warn     func(Warning)
	clocks   []*trackClock
	reported bool // sender reports have aligned the tracks
}

// trackClock is the time of a track.
type trackClock struct {
	*Track
	last, step time.Duration // the source's time of the last sample, and how long that is expected to last
	steady     int           // samples since the last jump
	arrived    time.Time
	rewinds    int           // how often it has gone back together with the others
	shift      time.Duration // takes out its steps

	alone        time.Duration // how far it has advanced since the last sample of its partner
	usual, fresh leadRange     // its leads before that sample, and since

	doubted *doubtedStep // nil = nothing waits
	driftState
}

// leadRange is the least and the most by which a track has been ahead.
type leadRange struct {
	known       bool
	least, most time.Duration
}

func (r *leadRange) add(lead time.Duration) {
	if !r.known {
		*r = leadRange{true, lead, lead}
	}
	r.least, r.most = min(r.least, lead), max(r.most, lead)
}

// beyond says whether the leads of o lie outside r by more than a margin, on the side of its sign.
func (r leadRange) beyond(o leadRange, margin time.Duration) bool {
	if margin > 0 {
		return o.most > r.most+margin
	}
	return o.least < r.least+margin
}

// doubtedStep is a jump that no other track has made so far.
type doubtedStep struct {
	jump          time.Duration
	from, partner time.Duration // the times of the track and of its partner then
	leads         leadRange     // in the second half of the wait
	samples       []arrival
	size          int
}

type arrival struct {
	at time.Time
	Sample
}

// position is the time of the last sample, without steps.
func (k *trackClock) position() time.Duration { return k.last + k.shift }

// partner returns the track of the other kind with which k is compared: the first that has not stopped. nil = there is none.
func (l *lipSync) partner(k *trackClock) (found *trackClock) {
	for _, o := range l.clocks {
		if o.Video != k.Video && (found == nil || o.arrived.Sub(found.arrived) > stallTime) {
			found = o
		}
	}
	return found
}

// clock finds or adds that of a track.
func (l *lipSync) clock(t *Track, at time.Duration) *trackClock {
	rewinds := 0
	for _, k := range l.clocks {
		if k.Track == t {
			return k
		}
		rewinds = max(rewinds, k.rewinds)
	}
	k := &trackClock{Track: t, last: at, rewinds: rewinds}
	l.clocks = append(l.clocks, k)
	return k
}

// advance takes the next sample, and returns by how much it is later than expected; 0 = not by much.
func (k *trackClock) advance(now time.Time, s Sample) (jump time.Duration) {
	at := k.Time(s.DTS)
	step := at - k.last
	if jump = step - k.step; jump.Abs() < max(minStep, k.step/2) {
		jump, k.alone = 0, k.alone+step
		k.steady++
	}
	if !k.Video {
		k.step = k.Time(int64(s.Duration))
	} else if jump == 0 || k.steady < 2 && step > 0 && step < maxAlone {
		k.step = step
	}
	k.last, k.arrived = at, now
	return jump
}

func (l *lipSync) sample(now time.Time, t *Track, s Sample) error {
	k := l.clock(t, t.Time(s.DTS))
	o, silence := l.partner(k), now.Sub(k.arrived)
	jump := k.advance(now, s)
	if o == nil {
		return l.pass(now, k, s)
	}
	if jump != 0 {
		if err := l.jumped(k, o, jump, s.Delay, silence); err != nil {
			return err
		}
		k.steady = 0
	}
	lead := k.position() + s.Delay - o.position()
	if k.doubted == nil && o.doubted == nil && k.rewinds == o.rewinds {
		k.fresh.add(lead)
	}
	l.compare(k, jump != 0)
	d := k.doubted
	if d == nil {
		return l.pass(now, k, s)
	}
	d.samples, d.size = append(d.samples, arrival{now, s}), d.size+s.size()
	wait, waited := stepWait+min(max(k.usual.most, -k.usual.least), 2*maxAlone), o.position()-d.partner
	if waited >= wait/2 {
		d.leads.add(lead)
	}
	switch {
	case waited >= wait && k.last-d.from >= wait:
		return l.settle(k, k.usual.beyond(d.leads, d.jump/2))
	case k.last-d.from > wait+maxAlone, len(d.samples) >= maxWaiting, d.size >= MaxFrame:
		return l.settle(k, false)
	}
	return nil
}

// compare takes a sample of k as proof that the leads over it since its last one were not those over a hole.
func (l *lipSync) compare(k *trackClock, jumped bool) {
	for _, o := range l.clocks {
		if o.Video == k.Video || l.partner(o) != k {
			continue
		}
		if o.fresh.known && !jumped && o.alone < maxAlone && k.doubted == nil && o.doubted == nil {
			forget := min(o.alone/100, (o.usual.most-o.usual.least)/2)
			o.usual.least, o.usual.most = o.usual.least+forget, o.usual.most-forget
			o.usual.add(o.fresh.least)
			o.usual.add(o.fresh.most)
			if k.Video {
				o.trend.add(o.position(), k.position()-o.position())
			} else if !k.trend.settled {
				o.initial = o.usual
			}
		}
		o.fresh, o.alone = leadRange{}, 0
	}
}

// jumped decides about a jump of k, or begins to doubt it. o is its partner.
func (l *lipSync) jumped(k, o *trackClock, jump, delay, silence time.Duration) error {
	if d := k.doubted; d != nil {
		if err := l.settle(k, (d.jump+jump).Abs() < minStep); err != nil {
			return err
		}
	}
	together := false
	for _, other := range l.clocks {
		if d := other.doubted; d != nil && other.Video != k.Video && (d.jump > 0) == (jump > 0) && jump.Abs() > d.jump.Abs()/2 {
			together = true
			if err := l.settle(other, false); err != nil {
				return err
			}
		}
	}
	lead := k.position() + delay - o.position()
	undrifted := lead - o.trend.at(o.position())
	switch {
	case !together && jump < 0 && jump > -strayStep && k.trend.at(k.position()) > minDrift: // its timestamps are slow, not its samples
		k.shift -= jump
		l.warnOfDrift(k)
	case together, jump < -backward && k.rewinds < o.rewinds, !k.usual.known, k.alone >= maxAlone,
		jump > strayStep && silence > jump*3/4,
		!k.usual.beyond(leadRange{true, lead, lead}, min(max(jump, -minStep), minStep)/2):
		k.accept(jump)
	case (k.shift - jump - o.shift).Abs() < minStep: // it is on the clock of the others again
		k.shift = o.shift
	case k.Video && k.steady < steadyFrames,
		k.Video && jump > 0 && k.initial.known && !k.initial.beyond(leadRange{true, undrifted, undrifted}, minStep/2): // the encoder has dropped a backlog
		k.accept(jump)
	default:
		k.doubted = &doubtedStep{jump: jump, from: k.last, partner: o.position()}
	}
	return nil
}

// accept leaves a jump in. A source that starts anew has its tracks together.
func (k *trackClock) accept(jump time.Duration) {
	if jump < -backward {
		k.rewinds, k.shift, k.driftState = k.rewinds+1, 0, driftState{}
	}
}

// settle hands on the samples that wait, without their jump if that was a step of their clock.
func (l *lipSync) settle(k *trackClock, stepped bool) error {
	d := k.doubted
	if d == nil {
		return nil
	}
	if k.doubted = nil; stepped {
		k.shift -= d.jump
		l.warn(Warning{WarnSync, k.kind() + ": its clock has stepped, and it is moved back in sync with the other tracks", adviceClock})
	} else {
		k.accept(d.jump)
	}
	for _, s := range d.samples {
		if err := l.pass(s.at, k, s.Sample); err != nil {
			return err
		}
	}
	return nil
}

func (l *lipSync) pass(now time.Time, k *trackClock, s Sample) error {
	l.correctDrift(k, k.Time(s.PTS)+k.shift, s.Captured)
	by := k.Units(k.shift + k.trim)
	s.DTS, s.PTS = s.DTS+by, s.PTS+by
	return l.next(now, k.Track, s)
}

// keep hands on what waits, and forgets the tracks that are not listed. A new track takes over the clock of one that it replaces.
func (l *lipSync) keep(all []*Track) error {
	for _, k := range l.clocks {
		if err := l.settle(k, false); err != nil {
			return err
		}
	}
	gone := func(k *trackClock) bool { return !slices.Contains(all, k.Track) }
	for _, t := range all {
		i := slices.IndexFunc(l.clocks, func(k *trackClock) bool { return k.Video == t.Video && gone(k) })
		if i >= 0 && !slices.ContainsFunc(l.clocks, func(k *trackClock) bool { return k.Track == t }) {
			l.clocks[i].Track, l.clocks[i].usual = t, leadRange{}
		}
	}
	l.clocks = slices.DeleteFunc(l.clocks, gone)
	l.reported = l.reported && len(l.clocks) > 0
	return nil
}

// Package joins lets a crowd in at the pace that a relay can bear. It is state and rules, without a
// clock, a lock, a goroutine or a socket.
//
// A viewer costs a relay twice. Joining takes milliseconds of CPU time, once; watching takes a share
// of a CPU for as long as the viewer stays. Only the second should make the relay call itself
// saturated, but the two cannot be measured apart. So handshakes get only the CPU time that is left
// below a ceiling, which lies under the threshold of the verdict: as viewers take more, joins get
// less, and whatever holds the load above the threshold is load that stays.
package joins

import (
	"time"

	"golang.org/x/time/rate"

	"github.com/moqmesh/moqmesh/admission"
)

const (
	// joinCost is the CPU time that a handshake is charged until the next reading shows what it took.
	joinCost = 2 * time.Millisecond
	// refusalCost is the same for a client that is refused one.
	refusalCost = 100 * time.Microsecond
	// ceilingShare is the ceiling as a part of the threshold: 0.80 for 0.85.
	ceilingShare = 0.94
	// fullShare is the share of CPU time between two readings above which work is taken to be waiting.
	fullShare = 0.95
	// maxCredit bounds the time saved up on each CPU, and so how long a burst of joins delays frames.
	// maxDebt bounds how long joins pay for a peak of load that has passed.
	maxCredit = 100 * time.Millisecond
	maxDebt   = 250 * time.Millisecond
	// minHandshakes a second and CPU are always allowed, for about 2 % of it: clients that can read why
	// they are refused, probes, and viewers that have a place.
	minHandshakes = 10
	// minWait and maxWait bound the time after which a client is told to return.
	minWait = 200 * time.Millisecond
	maxWait = 16 * time.Second
)

// Reading is what a relay knows about itself, several times a second.
type Reading struct {
	Usage admission.Usage
	// Busy and Cause are what [admission.Load] made of Usage.
	Busy  float64
	Cause admission.Cause
	// Rule and Saturated are the thresholds and the verdict of the [admission.Gate].
	Rule      admission.Rule
	Saturated bool
	// Viewers is how many have a place.
	Viewers int
}

// ceiling is the load up to which joins may use the CPUs without changing the verdict or holding it.
func (r *Reading) ceiling() float64 {
	if r.Saturated { // a single reading above Clear starts its time again, so bursts have to fit below it too
		return ceilingShare*r.Rule.Clear - maxCredit.Seconds()/window.Seconds()
	}
	return ceilingShare * r.Rule.Busy
}

// Pacer decides how many clients get a handshake, and how many viewers a place. The zero value
// allows everything until its first reading.
type Pacer struct {
	last     Reading
	credit   time.Duration // CPU time that handshakes may use, as of the last reading
	behind   bool          // work was waiting then
	begun    int           // handshakes since then
	before   int           // and between the two readings before
	refused  int           // clients since the last reading
	floor    *rate.Limiter // of minHandshakes; nil before the first reading
	queueEnd time.Time     // when the last client that was refused will return
	capacity capacity
}

// Observe takes a reading.
func (p *Pacer) Observe(r Reading) {
	if r.Rule.Busy >= 1 { // the relay is never too busy
		*p = Pacer{}
		return
	}
	cpus, least := r.Usage.CPUs, max(r.Usage.CPUs, 1)*minHandshakes
	if p.floor == nil {
		p.floor, p.credit = rate.NewLimiter(rate.Limit(least), int(2*least)), scale(maxCredit, cpus)
	} else {
		share := cpuShare(p.last.Usage, r.Usage)
		p.credit += scale(r.Usage.At.Sub(p.last.Usage.At), (r.ceiling()-share)*cpus)
		p.credit = min(max(p.credit, -scale(maxDebt, cpus)), scale(maxCredit, cpus))
		p.behind = share > fullShare || r.Cause != admission.CPU
	}
	p.capacity.observe(&r, time.Duration(p.begun)*joinCost+time.Duration(p.refused)*refusalCost)
	p.last, p.before, p.begun, p.refused = r, p.begun, 0, 0
}

func scale(d time.Duration, by float64) time.Duration { return time.Duration(float64(d) * by) }

// cpuShare is the share of the available CPU time that was used from a to b.
func cpuShare(a, b admission.Usage) float64 {
	var l admission.Load
	l.Observe(admission.Usage{At: a.At, Used: a.Used, Idle: a.Idle, CPUs: a.CPUs})
	share, _ := l.Observe(admission.Usage{At: b.At, Used: b.Used, Idle: b.Idle, CPUs: b.CPUs})
	return share
}

// Handshake reports whether there is time for a handshake, and counts it.
func (p *Pacer) Handshake(now time.Time) bool {
	if p.floor == nil {
		return true
	}
	// Handshakes for viewers that will get no place would only hide what those who have one cost.
	wanted := p.last.Saturated || p.hasRoom()
	affordable := !p.behind && p.credit > time.Duration(p.begun)*joinCost
	if (!wanted || !affordable) && !p.floor.AllowN(now, 1) {
		p.refused++
		return false
	}
	p.begun++
	return true
}

// hasRoom reports whether a viewer would fit besides those that have a place or are on their way to one.
func (p *Pacer) hasRoom() bool { return p.last.Viewers+p.before+p.begun < p.capacity.viewers }

// Scarce reports that half of the handshakes that are always allowed have been used.
func (p *Pacer) Scarce(now time.Time) bool {
	return p.floor != nil && p.floor.TokensAt(now) <= float64(p.floor.Burst())/2
}

// Wait returns when a client that was refused a handshake should return. Each is given a later time
// than the one before, so a crowd that comes at once returns as a queue. The queue moves as fast as
// an idle relay could take it, since a client that is early costs only another refusal.
func (p *Pacer) Wait(now time.Time) time.Duration {
	step := time.Second / minHandshakes
	if p.floor != nil && !p.last.Saturated {
		step = scale(joinCost, 1/p.last.Usage.CPUs)
	}
	wait := min(max(p.queueEnd.Sub(now)+step, minWait), maxWait)
	p.queueEnd = now.Add(wait)
	if p.floor != nil && !p.hasRoom() { // the estimate takes a window to change
		return max(wait, window)
	}
	return wait
}

// Seat reports whether another viewer may join those that have a place, and counts it.
func (p *Pacer) Seat(now time.Time, viewers int) bool {
	if p.floor == nil || viewers < p.capacity.viewers {
		return true
	}
	return p.last.Busy <= p.last.Rule.Busy && p.capacity.creep(now, viewers)
}

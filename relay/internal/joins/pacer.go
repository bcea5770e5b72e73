// Package joins lets a crowd in at the pace that a relay can bear. It is state and rules, without a
// clock, a lock, a goroutine or a socket.
//
// A viewer costs a relay twice. Joining takes milliseconds of CPU time, once; watching takes a share
// of a CPU for as long as the viewer stays. Only the second should make the relay call itself
// saturated, but the two can only be estimated apart. So handshakes get only the CPU time that is left
// below a ceiling, which lies under the threshold of the verdict: as viewers take more, joins get
// less, and whatever holds the load above the threshold is load that stays.
package joins

import (
	"time"

	"golang.org/x/time/rate"

	"github.com/moqmesh/moqmesh/admission"
)

const (
	// ceilingShare is the ceiling as a part of the threshold: 0.80 for 0.85.
	ceilingShare = 0.94
	// Refusals end once the crowd is in, so up to maxRefusalShare of the CPUs that they take is no load that stays. It comes
	// on top of the ceiling. Otherwise a crowd that is refused would take the time that is needed to let it in.
	maxRefusalShare = 0.12
	// highestCeiling bounds the two together, so that frames are not delayed.
	highestCeiling = 0.92
	// fullShare is the share of CPU time between two readings above which work is taken to be waiting.
	fullShare = 0.95
	// maxCredit bounds the time saved up on each CPU, and so how long a burst of joins delays frames.
	// maxDebt bounds how long joins pay for a peak of load that has passed.
	maxCredit = 100 * time.Millisecond
	maxDebt   = 250 * time.Millisecond
	// minHandshakes a second and CPU are always allowed, or fewer if those would take more than minHandshakeShare of it.
	// They are for clients that can read why they are refused, probes, and viewers that have a place.
	minHandshakes, minHandshakeShare = 10, 0.04
	// longestQueue is how long a client is expected to wait for its handshake at most.
	longestQueue = 3 * time.Second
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
	share    float64       // of the CPUs that was used between the last two readings
	behind   bool          // work was waiting then
	begun    int           // handshakes since then
	before   int           // and between the two readings before
	refused  int           // clients since the last reading
	floor    *rate.Limiter // of minHandshakes; nil before the first reading
	queueEnd time.Time     // when the last client that was refused will return
	costs    costs
	capacity capacity
}

// Observe takes a reading.
func (p *Pacer) Observe(r Reading) {
	if r.Rule.Busy >= 1 { // the relay is never too busy
		*p = Pacer{}
		return
	}
	if p.floor == nil {
		least := max(r.Usage.CPUs, 1) * minHandshakes
		p.floor = rate.NewLimiter(rate.Limit(least), int(2*least))
		p.credit, p.costs = scale(maxCredit, r.Usage.CPUs), newCosts()
	} else {
		p.account(&r)
	}
	p.capacity.observe(&r, p.begun, p.refused, &p.costs)
	p.last, p.before, p.begun, p.refused = r, p.begun, 0, 0
}

// account learns from the time since the last reading, and sets the credit for the time until the next.
func (p *Pacer) account(r *Reading) {
	cpus, passed := r.Usage.CPUs, r.Usage.At.Sub(p.last.Usage.At)
	if passed <= 0 {
		return
	}
	share := cpuShare(p.last.Usage, r.Usage)
	p.behind = min(share, p.share) > fullShare || r.Cause != admission.CPU // one reading is only a few steps of the kernel's clock
	p.share = share
	counts := vector{
		perSecond:    passed.Seconds(),
		perViewer:    passed.Seconds() * float64(r.Viewers),
		perMegabyte:  float64(r.Usage.Sent-min(p.last.Usage.Sent, r.Usage.Sent)) / 1e6,
		perHandshake: float64(p.begun+p.before) / 2, // about half of a join follows a round trip later
		perRefusal:   float64(p.refused),
	}
	p.costs.add(counts, scale(passed, share*cpus), cpus, share > fullShare)

	ceiling := r.ceiling()
	if !r.Saturated {
		ceiling = min(ceiling+p.passing(), max(ceiling, highestCeiling))
	}
	p.credit += scale(passed, (ceiling-share)*cpus)
	p.credit = min(max(p.credit, -scale(maxDebt, cpus)), scale(maxCredit, cpus))
	if r.Saturated { // a burst overshoots, since its cost shows late
		p.credit = min(p.credit, scale(maxCredit, cpus/2))
	}

	least := min(minHandshakes, minHandshakeShare/p.costs.handshake().Seconds())
	p.floor.SetLimitAt(r.Usage.At, rate.Limit(max(cpus, 1)*least))
}

// Lasting returns the part of a load that stays when a crowd is in. That is what the verdict is about.
func (p *Pacer) Lasting(busy float64, cause admission.Cause) float64 {
	if cause != admission.CPU {
		return busy
	}
	return max(busy-p.passing(), 0)
}

// passing returns the load from refusals that will end because there is room for the clients.
func (p *Pacer) passing() float64 {
	if p.last.Viewers >= p.capacity.viewers {
		return 0
	}
	if p.last.Saturated { // the verdict itself causes them, and must not hold itself
		return p.capacity.refusing
	}
	return min(p.capacity.refusing, maxRefusalShare)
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
	if (!wanted || !p.affordable()) && !p.floor.AllowN(now, 1) {
		p.refused++
		return false
	}
	p.begun++
	return true
}

// affordable reports whether the credit covers another handshake. Doubt about its cost keeps the first burst short on a slow
// core.
func (p *Pacer) affordable() bool {
	return !p.behind && p.credit > time.Duration(p.begun)*(p.costs.handshake()+p.costs.doubt())
}

// Queue reports whether a client that [Pacer.Handshake] has just turned down should wait behind some others instead. It
// does if it will get both its handshake and a place soon. A browser that is refused stays away for seconds, in which
// the relay may have nothing to do.
func (p *Pacer) Queue(waiting int) bool {
	if p.floor == nil || p.last.Saturated || p.last.Viewers+p.before+p.begun+waiting >= p.capacity.viewers {
		return false
	}
	spare := (p.last.ceiling() - p.capacity.cost*float64(p.last.Viewers+waiting)) * p.last.Usage.CPUs
	if time.Duration(waiting)*p.costs.handshake() >= scale(longestQueue, spare) {
		return false
	}
	p.refused--
	return true
}

// Turn reports whether the first of the waiting clients may begin its handshake, and counts it.
func (p *Pacer) Turn() bool {
	if p.floor != nil && !p.affordable() {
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
		step = scale(p.costs.handshake(), 1/p.last.Usage.CPUs)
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

// Package capacity measures how much a link between relays can carry. When its broadcasts lag, what the link delivers
// becomes its capacity, and the routing table sheds what does not fit. The capacity is then raised in steps until it
// no longer matters.
//
// The package has no clock: the caller passes the time with each sample.
package capacity

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/backoff"
)

// Shares of a link's capacity, in percent. The space between them keeps a broadcast from coming and going.
const (
	AdmitBelow = 90 // a broadcast is admitted if the load stays below this
	ShedAbove  = 95 // above this load, broadcasts are shed
)

// MoveTime is how long a link is not measured after most of its flows have come from another route. Its sender has to
// find its rate first, and loses packets in doing so.
const MoveTime = handOverTime

// LongestPause is more than a link without lag waits for the next raise of its capacity.
const LongestPause = longestHold + shortestHold

const (
	// measureTime is how long the delivery of a lagging link is measured. Each link further upstream adds hopTime, so that
	// the relay right behind the bottleneck acts first. A measurement that has lasted for longestWindow begins anew.
	measureTime, hopTime, longestWindow = 500 * time.Millisecond, 300 * time.Millisecond, 3 * time.Second
	// drainTime is how long a backlog is given to drain, before the link is judged again. The first handOverTime of that
	// is not measured, because the broadcasts that leave still use the link.
	drainTime, handOverTime = 3 * time.Second, 1500 * time.Millisecond
	// relapseTime is how soon lag has to return during a trial to count as lasting. A trial can fill a link exactly, and
	// flows then fall behind and catch up in turn.
	relapseTime = 2 * time.Second
	// catchUpTime is how long a backlog should take to drain at most.
	catchUpTime = 2 * drainTime
	// upstreamTime is how long lag is put down to a relay upstream that has announced a surcharge, and how long a link
	// counts as congested after its last lag.
	upstreamTime = 10 * time.Second
	// The capacity is raised after shortestHold without lag. Failed trials double the first wait, up to longestHold.
	shortestHold, longestHold = 30 * time.Second, time.Minute
	// If shedding does not help, lasting lag is ignored for shortestExcuse, and twice as long each time.
	shortestExcuse, longestExcuse = 2 * time.Minute, time.Hour
	// smallStep is a raise in percent of the measured rate. Raises double once the link carries more than that rate, and
	// grow fourfold once it carries recoveredAbove percent of it without strain.
	smallStep, recoveredAbove = 4, 125
	// The backlog of a full link grows with its deficit. So that it can drain, the capacity lies below the measured rate
	// by deficitShare percent of the deficit, and by burstShare percent of what new flows get, but not by more than half.
	deficitShare, burstShare = 8, 30
	// tolerance is by how many percent two measurements of the same thing can differ.
	tolerance = 10
	// A link that is working off a burst delivers at least catchUpAbove percent of what its flows need.
	catchUpAbove = 103
	// A measurement was wrong if the link then works off its backlog at refutedAbove percent of that rate.
	refutedAbove = 150
)

// state is what an estimator is doing.
//
//	steady ──flows lag──▶ measuring ──still lag: shed──▶ draining ──shedding has not helped──▶ excused
//
// Each state returns to steady when the lag ends; excused also does so when its time is over.
type state uint8

const (
	steady    state = iota // frames arrive in time; a capacity is raised in steps
	measuring              // flows have begun to lag, so the link delivers all that it can
	draining               // broadcasts have been shed, and the others catch up
	excused                // the bottleneck is elsewhere
)

// Sample describes a link since the last sample.
type Sample struct {
	Bits     uint64        // what the flows have received
	WireBits uint64        // all that has arrived, with packet headers and data that was no longer wanted
	WireTime time.Duration // how long WireBits took to arrive; probes count them, and keep other times than samples
	Flows    []Flow        // Take changes this slice
	RTT      time.Duration // the link's round trip without a queue; 0 = unknown
	Strained bool          // the link has recently queued or lost packets, or been held back by flow control
	Warned   bool          // the neighbour has begun to announce trouble on the route of a flow, which may have left since
}

// Estimator measures one link. The zero value knows no capacity.
//
//  1. The capacity appears or falls only while flows lag, and at most once in drainTime.
//  2. Once the backlog has drained, it rises at most once in shortestHold.
//  3. Without lag it is forgotten within minutes.
//
// TestInvariants checks these with random samples.
type Estimator struct {
	// Jitter is added to each hold, so that relays behind one bottleneck do not return together.
	Jitter time.Duration

	rtt        time.Duration // of the last sample
	state      state
	began      time.Time     // when the state began
	until      time.Time     // when the link is judged next, or an excuse ends
	delay      time.Duration // the mean delay of the flows when the state began
	window     window
	peak       peak      // since the link was last full
	laggedAt   time.Time // when flows last lagged
	troubledAt time.Time // when flows last lagged or had a surcharge

	capacity   uint64    // in bit/s; 0 = none
	full       overload  // what was measured when the link was last full
	step       uint64    // the last raise of the load; 0 = there has been none since the overload
	raisedFrom uint64    // the load before the last raise
	raiseAt    time.Time // when the next raise is due
	failures   int       // how often the link has been full since it last had no capacity
	futile     bool      // the last round of shedding has not helped
	excuses    int       // how often in a row the link has been excused because shedding did not help
}

// overload is what was measured while a link was full, in bit/s.
type overload struct {
	delivered uint64
	initial   uint64 // what the link delivered when broadcasts were shed; later measurements do not change it
	demand    uint64 // what all flows needed
	average   uint64 // what an average flow needed
}

// Capacity returns the measured capacity in bit/s; 0 = none.
func (e *Estimator) Capacity() uint64 { return e.capacity }

// Throughput returns the most that the link delivered while it was last full or draining, in bit/s; 0 = unknown. The capacity
// can be far lower: it rests on a short measurement, and leaves room for the backlog to drain.
func (e *Estimator) Throughput() uint64 { return max(e.full.delivered, e.peak.rate) }

// Congested reports whether the lag of the link's flows is being dealt with, here or upstream, or was a moment ago. They
// then arrive at other rates than they need.
func (e *Estimator) Congested(now time.Time) bool {
	return e.state != steady || now.Sub(e.troubledAt) < upstreamTime
}

// Excused reports whether the link's lag is ignored because shedding has not helped.
func (e *Estimator) Excused() bool { return e.state == excused && e.excuses > 0 }

// Take adds a sample. Call it about ten times a second while the link has flows or a capacity.
func (e *Estimator) Take(now time.Time, s Sample) {
	e.rtt = s.RTT
	if now.After(e.window.begins) {
		e.window.bits += s.Bits
		e.window.wire.add(s)
	}
	if e.state == draining {
		e.peak.add(s, e.stretched(measureTime))
	}
	quorum := 2 // a single flow may have a slow publisher
	if e.step > 0 || e.state == draining {
		quorum = 1
	}
	found := examine(s.Flows, quorum)
	if e.step > 0 && s.Strained && found.slow { // just above its capacity, a link delays only a few flows at a time
		found.lagging = true
	}
	if found.lagging {
		e.laggedAt = now
	}
	if found.lagging || found.surcharged || s.Warned {
		e.troubledAt = now
	}
	switch {
	case s.Warned && found.lagging && e.state <= measuring:
		e.enter(excused, now, upstreamTime, found)
	case e.state == steady:
		e.takeSteady(now, found, s.Strained)
	case e.state == measuring:
		e.takeMeasuring(now, found, s.Strained)
	case e.state == excused && now.Sub(e.troubledAt) >= upstreamTime:
		e.excuses = 0
		e.enter(steady, now, 0, found)
	case now.Before(e.until):
	case e.state == draining:
		e.takeDraining(now, found)
	default:
		e.enter(steady, now, 0, found)
	}
}

// stretched lengthens one of the times for measuring and draining on a link with a long round trip. A sender can deliver its
// whole window in one burst, so a measurement has to cover two round trips.
func (e *Estimator) stretched(d time.Duration) time.Duration {
	return time.Duration(float64(d) * max(1, float64(2*e.rtt)/float64(measureTime)))
}

func (e *Estimator) enter(s state, now time.Time, lasts time.Duration, found evidence) {
	e.state, e.began, e.until, e.delay, e.window = s, now, now.Add(lasts), found.delay, window{begins: now}
	if s == draining {
		e.window.begins = now.Add(e.stretched(handOverTime))
	}
}

func (e *Estimator) takeSteady(now time.Time, found evidence, strained bool) {
	switch {
	case found.lagging && e.step > 0: // our own trial is the likely cause
		e.enter(measuring, now, e.stretched(measureTime), found)
	case found.lagging:
		e.enter(measuring, now, e.stretched(measureTime+time.Duration(found.upstream)*hopTime), found)
	case e.capacity == 0, now.Before(e.raiseAt):
	case e.step > max(found.load, e.full.demand): // nothing has taken up the last step
		*e = Estimator{Jitter: e.Jitter}
	default:
		e.raise(now, found, strained)
	}
}

// raise makes room for one more step. Steps stay small while the link may still be as narrow as it was.
func (e *Estimator) raise(now time.Time, found evidence, strained bool) {
	takenUp := found.load > e.raisedFrom+e.step/2
	switch {
	case found.load > percent(e.full.delivered, recoveredAbove) && !strained:
		e.step *= 4
	case !takenUp || found.load > e.full.delivered:
		e.step *= 2
	}
	e.raisedFrom = found.load
	e.step = max(e.step, percent(e.full.delivered, smallStep), e.full.average, 1)
	safe := percent(e.full.delivered, AdmitBelow)
	margin := safe - min(found.load, safe) // the backlog no longer needs it
	load := found.load + max(e.step, margin/2)
	needed := load*100/AdmitBelow + 100    // the table rounds down to whole percents
	e.capacity = max(needed, e.capacity+1) // only a rise lets shed broadcasts return, even if the link has room
	e.raiseAt = now.Add(shortestHold + e.Jitter)
	e.enter(steady, now, 0, found)
}

func (e *Estimator) takeMeasuring(now time.Time, found evidence, strained bool) {
	delivered := e.window.usable(now)
	fallingBehind := found.delay > e.delay+e.delay*tolerance/100 || delivered < percent(found.load, 100-2*tolerance)
	switch {
	case !found.lagging && now.Sub(e.laggedAt) >= e.longestGap(now):
		e.enter(steady, now, 0, found)
	case found.moved:
		e.enter(measuring, now, max(e.until.Sub(now), e.stretched(measureTime)), found)
	case now.Before(e.until) || !found.lagging || !found.slow:
	case !strained && (!found.foreign || now.Sub(e.began) < e.stretched(drainTime)): // the bottleneck is for a relay upstream to deal with
	case e.catchesUp(delivered, found):
		e.enter(measuring, now, e.stretched(measureTime), found)
	case fallingBehind: // a longer path delays frames too, but only once
		e.failures++
		e.futile = false
		if e.step > 0 { // a short measurement can be too low, and the link has carried the load before the trial
			delivered = max(delivered, min(e.raisedFrom, e.full.delivered))
		}
		e.shed(now, delivered, found)
	}
	if e.state == measuring && now.Sub(e.window.begins) >= e.stretched(longestWindow) {
		e.window, e.until = window{begins: now}, now.Add(e.stretched(measureTime))
	}
}

// longestGap returns how long the lag can pause without ending a measurement.
func (e *Estimator) longestGap(now time.Time) time.Duration {
	burstGap := e.stretched(measureTime) - measureTime // each burst of a long link ends the lag for a moment
	if e.step > 0 && now.Before(e.raiseAt) {
		return burstGap + relapseTime
	}
	return burstGap
}

// catchesUp reports whether a link that delivers a rate is working off a burst, and will soon be done.
func (e *Estimator) catchesUp(delivered uint64, found evidence) bool {
	return delivered >= percent(found.load, catchUpAbove) && delivered-found.load >= e.drainRate(found.load, found.delay)
}

// takeDraining checks that shedding has helped. A full link keeps delivering at its capacity, so the remaining flows get
// more than before. If they get the same share of what they need, something upstream holds them back.
func (e *Estimator) takeDraining(now time.Time, found evidence) {
	delivered := e.window.usable(now)
	sameShare := uint64(float64(found.load) * float64(e.full.delivered) / float64(max(e.full.demand, 1)))
	futile := found.load < percent(e.full.demand, 100-tolerance) && delivered <= percent(sameShare, 100+tolerance)
	e.raiseAt = now.Add(backoff.After(e.failures, shortestHold, longestHold) + e.Jitter)
	switch {
	case !found.lagging:
		e.excuses = 0
		e.full.delivered = max(e.full.delivered, delivered)
		usable := percent(e.peak.rate, leastPayload)
		if usable > percent(e.full.initial, refutedAbove) { // the link was slow for a moment, as when its round trip rises
			e.full.delivered = max(e.full.delivered, usable)
			e.capacity = max(e.capacity, usable)
		}
		e.enter(steady, now, 0, found)
	case delivered > percent(e.full.delivered, 100+tolerance): // the sender had not adapted yet, or the link has widened
		e.full.delivered = delivered
		if found.load > e.capacity { // broadcasts could not leave; otherwise those that have would return into the backlog
			e.capacity = max(e.capacity, percent(delivered, ShedAbove))
		}
		e.enter(draining, now, e.stretched(drainTime), found)
	case delivered >= percent(e.full.delivered, 100-tolerance) || found.load <= percent(delivered, ShedAbove) || found.delay < e.delay/2:
		e.enter(draining, now, e.stretched(drainTime), found) // the measurement was right, or the backlog is draining anyway
	case futile && e.futile: // after one such round, the link may only have narrowed further
		*e = Estimator{Jitter: e.Jitter, excuses: e.excuses + 1, troubledAt: now}
		e.enter(excused, now, backoff.After(e.excuses, shortestExcuse, longestExcuse), found)
	default:
		e.futile = futile
		e.shed(now, delivered, found)
	}
}

func (e *Estimator) shed(now time.Time, delivered uint64, found evidence) {
	e.full = overload{delivered: delivered, initial: delivered, demand: found.load, average: found.average}
	e.step, e.peak = 0, peak{}
	e.capacity = max(delivered-e.margin(delivered, found), 1)
	e.enter(draining, now, e.stretched(drainTime), found)
}

// margin returns how far the capacity of a full link lies below what it delivers, so that its backlog can drain. It allows for
// the backlog that is still to come, or for the present one if the table's own headroom is too little for that.
func (e *Estimator) margin(delivered uint64, found evidence) uint64 {
	deficit := found.load - min(delivered, found.load)
	coming := percent(deficit, deficitShare) + percent(percent(delivered, found.newShare), burstShare)
	headroom := percent(delivered, 100-AdmitBelow)
	present := max(e.drainRate(delivered, found.delay), headroom) - headroom
	return min(max(coming, present), delivered/2)
}

// drainRate returns the spare rate at which flows with a load make up for a delay within catchUpTime, in bit/s.
func (e *Estimator) drainRate(load uint64, delay time.Duration) uint64 {
	return uint64(float64(load) * float64(delay) / float64(e.stretched(catchUpTime)))
}

func percent(rate, share uint64) uint64 { return rate * share / 100 }

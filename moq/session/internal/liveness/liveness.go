// Package liveness judges a link by the answers to its probes, as BFD does (RFC 5880). It has no
// clock: the caller sends the probes and reports each interval.
package liveness

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/route"
)

// Interval is the time between two probes.
const Interval = 50 * time.Millisecond

const (
	// silence, plus one round trip, is how long a link can deliver no packet until it is down.
	silence = 5 * Interval
	// deafness is the same for a peer that sends packets but acknowledges none of ours. It is longer,
	// since an answer needs both directions.
	deafness = 8 * Interval
	// maxDelay is how far the round trip can exceed its minimum, or double it if that is more, until
	// the link is suspect. It has to do so for the time of silence.
	maxDelay = 250 * time.Millisecond
	// sheddingTime replaces that time on a shared link. If the link is merely full, shedding some of its broadcasts
	// ends the delay by then, and the others need not leave.
	sheddingTime = 8 * time.Second
	// A link is choked, and so suspect, if media is overdue and it has lately lost chokedAfter packets, which may have
	// held more than all that has arrived. Losses and bytes fade by lossFade in each interval, so to a third in a second.
	chokedAfter = 2.5
	lossFade    = 0.95
	fullPacket  = 1200
	// overshootTime is how long a shared link has to be choked. A sender that has just filled it loses a burst.
	overshootTime = 3 * time.Second
	// shortestQueue, or a tenth of the minimum if that is more, is the least rise of the round trip that is taken for a queue.
	shortestQueue = 3 * time.Millisecond
	// baselineEvery is how often the minimum of the round trip is found anew, since paths change.
	baselineEvery = 5 * time.Minute

	// A link is trusted again after calmShortest without a fault. Each relapse within forgetAfter
	// multiplies that time by calmFactor.
	calmShortest = 2 * time.Second
	calmLongest  = time.Minute
	calmFactor   = 4
	forgetAfter  = 2 * time.Minute
)

// Sample is what a connection knows at the end of an interval.
type Sample struct {
	Heard bool          // a packet has arrived in the interval
	Deaf  bool          // we have sent a probe, and the peer has acknowledged nothing in the interval
	RTT   time.Duration // smoothed; 0 = unknown

	Shared  bool   // the link carries several broadcasts
	Overdue bool   // media that comes over the link is
	Missed  int64  // packets of the peer that were lost in the interval, less those that arrived after all
	Bytes   uint64 // that have arrived in it
	Window  uint64 // the most bytes that the peer can send in a round trip; 0 = unknown
}

// Detector judges one link. The zero value is healthy. It counts intervals and not time, so a stall
// of our own process, in which no answers are read, is no fault of the link.
type Detector struct {
	health  route.Health
	quiet   time.Duration // without a packet
	deaf    time.Duration // without an acknowledgement
	delayed time.Duration // with a round trip that is too long
	choked  time.Duration // with more lost than delivered
	calm    time.Duration // without a fault
	needed  time.Duration // calm after which the link is trusted; 0 before the first fault
	trusted time.Time     // when it last was

	missed, bytes float64 // of recent samples

	baseline, next time.Duration // least round trip of the last period, and of this one
	period         time.Duration // how long this one has lasted
}

// Health returns the last verdict.
func (d *Detector) Health() route.Health { return d.health }

// Strained reports whether the last sample shows a sign of a full link: a queue, a loss, or a peer that sends about as much
// as flow control allows. Credit is renewed in steps, so the peer never gets to use the whole window.
func (d *Detector) Strained(s Sample) bool {
	queued := s.RTT > d.baseline+max(shortestQueue, d.baseline/10)
	perSecond := d.bytes * (1 - lossFade) / Interval.Seconds()
	blocked := s.Window > 0 && perSecond*s.RTT.Seconds() >= float64(s.Window)/2
	return queued || s.Missed > 0 || blocked
}

// Resume is called when probing begins again after a pause.
func (d *Detector) Resume() { d.quiet, d.deaf, d.delayed, d.missed = 0, 0, 0, 0 }

// Take adds an interval and returns the verdict.
func (d *Detector) Take(now time.Time, s Sample) route.Health {
	d.measure(s.RTT)
	d.quiet = lasts(d.quiet, !s.Heard)
	d.deaf = lasts(d.deaf, s.Deaf)
	d.delayed = lasts(d.delayed, s.RTT > d.baseline+max(maxDelay, d.baseline))
	d.missed, d.bytes = max(0, d.missed*lossFade+float64(s.Missed)), d.bytes*lossFade+float64(s.Bytes)
	d.choked = lasts(d.choked, s.Overdue && d.missed >= chokedAfter && d.missed*fullPacket > d.bytes)
	maxDelayed, maxChoked := silence, Interval
	if s.Shared && d.health == route.Healthy {
		maxDelayed, maxChoked = sheddingTime, overshootTime
	}
	switch {
	case d.quiet >= silence+d.baseline, d.deaf >= deafness+d.baseline:
		d.fault(now, route.Down)
	case d.delayed >= maxDelayed:
		d.fault(now, route.Suspect)
	case d.choked >= maxChoked:
		d.fault(now, route.Suspect)
	case d.health != route.Healthy:
		d.health, d.calm = route.Suspect, d.calm+Interval
		if d.calm >= d.needed && s.Heard {
			d.health, d.trusted = route.Healthy, now
		}
	}
	return d.health
}

// lasts returns for how long something has been true, one interval later.
func lasts(since time.Duration, still bool) time.Duration {
	if !still {
		return 0
	}
	return since + Interval
}

func (d *Detector) fault(now time.Time, h route.Health) {
	switch {
	case d.health != route.Healthy:
	case d.needed > 0 && now.Sub(d.trusted) < forgetAfter:
		d.needed = min(calmFactor*d.needed, calmLongest)
	default:
		d.needed = calmShortest
	}
	d.health, d.calm = h, 0
}

// measure follows the minimum of the round trip.
func (d *Detector) measure(rtt time.Duration) {
	if rtt <= 0 {
		return
	}
	if d.next == 0 || rtt < d.next {
		d.next = rtt
	}
	if d.period += Interval; d.baseline == 0 || d.next < d.baseline {
		d.baseline = d.next
	}
	if d.period >= baselineEvery {
		d.baseline, d.next, d.period = d.next, 0, 0
	}
}

package capacity

import (
	"cmp"
	"slices"
	"time"
)

// A flow lags if its frames are delayed by more than laggingAbove. Nothing is shed until one exceeds slowAbove.
const laggingAbove, slowAbove = 150 * time.Millisecond, 400 * time.Millisecond

// Flow is a broadcast that is pulled over the link.
type Flow struct {
	Rate  uint64        // what it needs, in bit/s; 0 = unknown
	Delay time.Duration // how far its frames have fallen behind their timestamps
	Links int           // how many other links between relays it has crossed
	New   bool          // it has begun in the last few seconds, with a burst from the cache
	Moved bool          // it has come from another route within MoveTime
	// Foreign: its route leads through a relay without our metrics, which may do nothing about a full link.
	Foreign bool
	// Surcharged: the neighbour announces trouble on its own route. The delay then says nothing about this link.
	Surcharged bool
}

// evidence is what the flows of a link say about it.
type evidence struct {
	load       uint64        // what all flows need, in bit/s
	average    uint64        // what an average flow needs
	lagging    bool          // flows lag in the way that they do on a full link
	slow       bool          // a flow exceeds slowAbove
	delay      time.Duration // the mean of all flows
	newShare   uint64        // the flows that are new, in percent
	moved      bool          // most flows have just come from another route
	foreign    bool          // a lagging flow is foreign, and none has a surcharge
	surcharged bool          // a flow has a surcharge
	upstream   int           // the fewest other links that a lagging flow has crossed
}

// examine changes the slice of flows. At least quorum of them have to lag.
//
// A sender that shares a full link fairly holds back the largest flows, and any other sender holds back most flows. So
// the sign of a full link is that most of the n largest flows lag, for some n. Slow publishers rarely look like that.
func examine(flows []Flow, quorum int) evidence {
	var e evidence
	lagging, rated, fresh, moved := 0, 0, 0, 0
	for i, f := range flows {
		if f.Surcharged {
			e.surcharged, f.Delay, flows[i].Delay = true, 0, 0
		}
		e.load += f.Rate
		e.delay += f.Delay / time.Duration(len(flows))
		if f.New {
			fresh++
		}
		if f.Moved {
			moved++
		}
		if f.Rate > 0 {
			rated++
		}
		if f.Delay <= laggingAbove {
			continue
		}
		if lagging == 0 || f.Links < e.upstream {
			e.upstream = f.Links
		}
		lagging++
		e.slow = e.slow || f.Delay > slowAbove
		e.foreign = e.foreign || f.Foreign
	}
	e.foreign = e.foreign && !e.surcharged
	e.moved = 2*moved > len(flows)
	e.newShare = uint64(100 * fresh / max(len(flows), 1))
	e.average = e.load / uint64(max(rated, 1))
	e.load += uint64(len(flows)-rated) * e.average
	e.lagging = lagging >= quorum && largestLag(flows, quorum)
	return e
}

func largestLag(flows []Flow, quorum int) bool {
	slices.SortStableFunc(flows, func(a, b Flow) int { return cmp.Compare(b.Rate, a.Rate) })
	lagging := 0
	for i, f := range flows {
		if f.Delay > laggingAbove {
			lagging++
		}
		if lagging >= quorum && 2*lagging > i+1 {
			return true
		}
	}
	return false
}

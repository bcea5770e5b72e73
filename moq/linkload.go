package moq

import (
	"cmp"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/capacity"
	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/moq/wire"
)

// maxJitter is the most that a relay waits longer than others before it returns to a full link.
const maxJitter = 4 * time.Second

// strainMemory is how long a queue or a loss counts as recent. Congestion control avoids both most of the time.
const strainMemory = 3 * time.Second

// burstTime is how long a full link can take for the cached groups that a new flow begins with.
const burstTime = 5 * time.Second

// linkLoad is what is known about the capacity of the link to a neighbour. Guarded by Origin.mu.
type linkLoad struct {
	stated      route.Link // the link as the session describes it
	estimator   capacity.Estimator
	sample      capacity.Sample      // what the estimator takes next
	deliveredAt time.Time            // when the link last brought media
	listed      bool                 // the neighbour is in monitor.links
	onCapacity  func(CapacityChange) // see OnCapacity; nil = none
}

// link returns the link with the lower of its stated and its measured capacity.
func (l *linkLoad) link() route.Link {
	link := l.stated
	if measured := l.estimator.Capacity(); measured > 0 && (link.Capacity == 0 || measured < link.Capacity) {
		link.Capacity = measured
	}
	return link
}

// throughput returns what the link was seen to deliver when it was full, up to its stated capacity.
func (l *linkLoad) throughput() uint64 {
	seen := l.estimator.Throughput()
	return min(seen, cmp.Or(l.stated.Capacity, seen))
}

// full reports whether the link's flows lag although it keeps delivering. Some of them may then get nothing for a while.
func (l *linkLoad) full(now time.Time) bool {
	return l.estimator.Congested(now) && now.Sub(l.deliveredAt) < pause/2
}

// CapacityChange is a change of a link's measured capacity.
type CapacityChange struct {
	Capacity uint64 // in bit/s; 0 = none
	Full     bool   // the link has just been found to be full
	Futile   bool   // shedding has not helped, so the link's lag is ignored for some minutes
}

// OnCapacity sets a function that is told each change of the link's measured capacity. It must not block or call back.
func (n *Neighbour) OnCapacity(f func(CapacityChange)) {
	n.o.mu.Lock()
	defer n.o.mu.Unlock()
	n.load.onCapacity = f
}

// MeasuredCapacities returns what the links that have recently been full are thought to carry, in bit/s by hop id.
func (o *Origin) MeasuredCapacities() map[uint64]uint64 {
	o.mu.Lock()
	defer o.mu.Unlock()
	all := make(map[uint64]uint64)
	for _, n := range o.monitor.links {
		if bits, id := n.load.estimator.Capacity(), n.load.stated.ID; bits > 0 && id != 0 {
			all[id] = bits
		}
	}
	return all
}

// LinkOverloads returns how often a link was found to be full.
func (o *Origin) LinkOverloads() uint64 {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.monitor.overloads
}

// Shared reports whether several broadcasts are pulled from a relay, so that some can be shed if its link is full.
func (n *Neighbour) Shared() bool { return n.Relays() && n.flows.Load() > 1 }

// NoteProbe reports what a probe has shown: how many bytes have arrived since the last one, and whether the link is
// queueing, losing packets or held back by flow control. That tells a full link from one further upstream.
func (n *Neighbour) NoteProbe(now time.Time, bytes uint64, strained bool) {
	n.wire.add(now, bytes)
	if strained {
		n.strainedAt.Store(now.UnixNano())
	}
}

// recoveryTime returns how long a lost packet can delay a frame: two round trips.
func (n *Neighbour) recoveryTime() time.Duration { return 2 * time.Duration(n.rtt.Load()) }

// addLoadLocked adds the sample of a flow to those of its links. A publisher's uplink gets no capacity, since all routes
// would share the surcharge.
func (o *Origin) addLoadLocked(s sample, now time.Time) {
	f := s.f
	if len(f.over) == 0 || f.idle || o.monitor.trusting {
		return
	}
	for _, n := range f.over {
		if !n.Relays() {
			continue
		}
		if !n.load.listed {
			n.load.listed = true
			n.wire.reset()
			n.load.estimator.Jitter = time.Duration(wire.RouteHash("", []uint64{o.id, uint64(n.id)}) % uint64(maxJitter))
			o.monitor.links = append(o.monitor.links, n)
		}
		flow := capacity.Flow{Rate: f.bitrate.rate, Links: max(len(f.hops)-2, 0)} // the publisher and its relay come first
		flow.New = now.Sub(f.began) < burstTime && f.switched.Before(f.began)
		flow.Moved = now.Sub(f.switched) < capacity.MoveTime
		announced := o.supplyLocked(f.path, n)
		flow.Surcharged, flow.Foreign = announced.surcharged, announced.foreign
		if s.delay > n.recoveryTime() && !f.forgive && n.load.stated.Health != route.Down {
			flow.Delay = s.delay - n.recoveryTime()
		}
		n.load.sample.Flows = append(n.load.sample.Flows, flow)
	}
	o.addDeliveredLocked(s)
}

// addDeliveredLocked counts the bytes of a sample for the links that they have crossed.
func (o *Origin) addDeliveredLocked(s sample) {
	n := o.names[s.path]
	for _, got := range s.sources {
		if n == nil || got.source == nil {
			return
		}
		for _, supply := range n.supplies {
			if l := &supply.from.load; l.listed && supply.source == got.source {
				l.sample.Bits += wireBits(got.bytes)
			}
		}
	}
}

// supplyLocked returns what a neighbour announces of a path, or the zero value.
func (o *Origin) supplyLocked(path string, from *Neighbour) (s supply) {
	if n := o.names[path]; n != nil {
		s, _ = n.supply(from.id)
	}
	return s
}

// noteSurchargeLocked is called before a neighbour's announcement of trouble is stored.
func (n *Neighbour) noteSurchargeLocked(path string) {
	if f := n.o.monitor.flows[path]; f != nil && slices.Contains(f.over, n) && !n.o.supplyLocked(path, n).surcharged {
		n.load.sample.Warned = true
	}
}

// estimateLocked ends a round of samples, and tells the table the capacities that have changed.
func (o *Origin) estimateLocked(now time.Time) (changes []route.Change) {
	for _, n := range o.monitor.links {
		l := &n.load
		l.sample.WireBits, l.sample.WireTime = n.wire.take()
		l.sample.RTT = time.Duration(n.rtt.Load())
		l.sample.Strained = now.Sub(time.Unix(0, n.strainedAt.Load())) < strainMemory
		if l.sample.Bits > 0 {
			l.deliveredAt = now
		}
		before := l.estimator.Capacity()
		l.estimator.Take(now, l.sample)
		measured := l.estimator.Capacity()
		route.SetThroughput(o.table, n.id, l.throughput())
		l.listed = !n.left && (len(l.sample.Flows) > 0 || measured > 0 || l.estimator.Congested(now))
		l.sample = capacity.Sample{Flows: l.sample.Flows[:0]}
		if measured == before || n.left {
			continue
		}
		change := CapacityChange{Capacity: measured, Futile: l.estimator.Excused()}
		change.Full = measured > 0 && (before == 0 || measured < before)
		if change.Full {
			o.monitor.overloads++
		}
		changes = append(changes, o.reportRatesLocked(now)...)
		changes = append(changes, o.table.SetLink(now, n.id, l.link())...)
		if report := l.onCapacity; report != nil {
			o.moves = append(o.moves, func() { report(change) })
		}
	}
	o.monitor.links = slices.DeleteFunc(o.monitor.links, func(n *Neighbour) bool { return !n.load.listed })
	return changes
}

package egress

import (
	"slices"
	"sort"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
)

// flow is a set of subscriptions whose priorities are compared with each other.
//
// A client has chosen all priorities of its session, so it has a single flow. The priorities of a relay come from viewers
// who have nothing to do with each other. Each live broadcast is then a flow, and the transport gives them equal shares.
type flow struct {
	id         uint64      // the transport's name for the flow; 0 while it is the session's only one
	deliveries []*Delivery // the active subscriptions by descending priority
}

// flowKey identifies the broadcast of a flow. The zero value stands for the common flow.
type flowKey struct {
	broadcast *moq.Broadcast
	suffix    string
}

// SetFlow assigns a new stream to a flow, if its transport can share a connection among flows.
func SetFlow(stream core.SendStream, id uint64) {
	if s, ok := stream.(interface{ SetFlow(id uint64) }); ok && id != 0 {
		s.SetFlow(id)
	}
}

// flows holds the active subscriptions of a session.
type flows struct {
	common      flow
	byBroadcast map[flowKey]*flow
	lastID      uint64
}

// all yields the subscriptions. Broadcasts come in a varying order, so that none is always first to get scarce credit.
func (fs *flows) all(yield func(*Delivery) bool) {
	for _, f := range fs.byBroadcast {
		if !f.each(yield) {
			return
		}
	}
	fs.common.each(yield)
}

func (f *flow) each(yield func(*Delivery) bool) (completed bool) {
	for _, v := range f.deliveries {
		if !yield(v) {
			return false
		}
	}
	return true
}

// find returns the flow for a key, and creates it if necessary.
func (fs *flows) find(key flowKey) *flow {
	if key.broadcast == nil {
		return &fs.common
	}
	if fs.byBroadcast == nil {
		fs.byBroadcast = make(map[flowKey]*flow)
		// The peer may have subscribed before it was known to be a relay. Those subscriptions need a share, too.
		fs.lastID++
		fs.common.id = fs.lastID
	}
	if fs.byBroadcast[key] == nil {
		fs.lastID++
		fs.byBroadcast[key] = &flow{id: fs.lastID}
	}
	return fs.byBroadcast[key]
}

// admit adds a subscription, unless it has been added before.
func (fs *flows) admit(v *Delivery) {
	if v.flow != nil {
		return
	}
	f := fs.find(v.flowKey)
	v.flow = f
	i := sort.Search(len(f.deliveries), func(i int) bool { return f.deliveries[i].rank() < v.rank() })
	f.deliveries = slices.Insert(f.deliveries, i, v)
	if f.ranksWith(v, i-1) {
		v.setUrgency(f.deliveries[i-1].urgency)
	} else {
		f.rank()
	}
}

func (fs *flows) remove(v *Delivery) {
	f := v.flow
	i := slices.Index(f.deliveries, v)
	f.deliveries = slices.Delete(f.deliveries, i, i+1)
	switch {
	case len(f.deliveries) == 0:
		delete(fs.byBroadcast, v.flowKey)
	case !f.ranksWith(v, i-1) && !f.ranksWith(v, i):
		f.rank()
	}
}

// ranksWith reports whether there is a subscription at i that has the urgency of v. Then v comes and goes without changing
// that of any other, of which a flow can have thousands.
func (f *flow) ranksWith(v *Delivery, i int) bool {
	return i >= 0 && i < len(f.deliveries) && f.deliveries[i].rank() == v.rank() && f.deliveries[i].replay == v.replay
}

// rank maps the priorities of the subscriptions to the few that transports have: the highest gets
// groupUrgency, each lower one a step less. Replays get the last step.
func (f *flow) rank() {
	slices.SortStableFunc(f.deliveries, func(a, b *Delivery) int { return b.rank() - a.rank() })
	urgency := groupUrgency
	var above *Delivery
	for _, v := range f.deliveries {
		if v.replay {
			v.setUrgency(lowestUrgency - 1)
			continue
		}
		if above != nil && v.rank() != above.rank() && urgency < lowestUrgency-1 {
			urgency++
		}
		above = v
		v.setUrgency(urgency)
	}
}

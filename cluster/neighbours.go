package cluster

import (
	"cmp"
	"slices"
	"sync"

	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// quote is a price with its source. The zero value is no price.
type quote struct {
	price lite.Optional
	from  PriceSource
}

// neighbours groups sessions by the hop id of their peer, so that a price holds over all of them. Otherwise routes
// would take whichever session is cheapest. The zero value is ready.
type neighbours struct {
	mu   sync.Mutex // taken after Cluster.mu, and held while inbound sessions are repriced
	byID map[uint64]*neighbour
}

type neighbour struct {
	links   map[*link]quote // that we dial, also while they are down, with their own prices
	inbound []inboundPrice  // the newest last
}

type inboundPrice struct {
	*Inbound
	applied lite.Optional
}

// quote returns the highest of our own prices, or else the one that the neighbour has declared last.
func (n *neighbour) quote() (q quote) {
	for _, own := range n.links {
		higher := cmp.Or(cmp.Compare(own.price.V, q.price.V), cmp.Compare(own.from, q.from)) > 0
		if own.price.OK && higher {
			q = own
		}
	}
	for _, in := range slices.Backward(n.inbound) {
		if !q.price.OK && in.Setup.Cost.OK {
			q = quote{in.Setup.Cost, DeclaredPrice}
		}
	}
	return q
}

func (in *inboundPrice) apply(q quote) {
	if q == (quote{in.Setup.Cost, DeclaredPrice}) {
		q = quote{} // the session has that price by itself
	}
	if in.SetLinkCost != nil && q.price != in.applied {
		in.applied = q.price
		in.SetLinkCost(q.price)
	}
}

// update changes a neighbour and reprices its sessions. Peers without a hop id are not tracked.
func (ns *neighbours) update(id uint64, change func(*neighbour)) {
	if id == 0 {
		return
	}
	ns.mu.Lock()
	defer ns.mu.Unlock()
	if ns.byID == nil {
		ns.byID = make(map[uint64]*neighbour)
	}
	n := ns.byID[id]
	if n == nil {
		n = &neighbour{links: make(map[*link]quote)}
		ns.byID[id] = n
	}
	before := n.quote()
	change(n)
	after := n.quote()
	for i := range n.inbound {
		n.inbound[i].apply(after)
	}
	if after != before {
		for l := range n.links {
			signal(l.repriced)
		}
	}
	if len(n.links)+len(n.inbound) == 0 {
		delete(ns.byID, id)
	}
}

func (ns *neighbours) setLink(id uint64, l *link, own quote) {
	ns.update(id, func(n *neighbour) { n.links[l] = own })
}

func (ns *neighbours) removeLink(id uint64, l *link) {
	ns.update(id, func(n *neighbour) { delete(n.links, l) })
}

func (ns *neighbours) addInbound(in *Inbound) {
	ns.update(in.Setup.Hop, func(n *neighbour) { n.inbound = append(n.inbound, inboundPrice{Inbound: in}) })
}

func (ns *neighbours) removeInbound(in *Inbound) {
	ns.update(in.Setup.Hop, func(n *neighbour) {
		n.inbound = slices.DeleteFunc(n.inbound, func(p inboundPrice) bool { return p.Inbound == in })
	})
}

func (ns *neighbours) quote(id uint64) quote {
	ns.mu.Lock()
	defer ns.mu.Unlock()
	if n := ns.byID[id]; n != nil {
		return n.quote()
	}
	return quote{}
}

// hasInbound reports whether a relay has a session with us that it dialled.
func (ns *neighbours) hasInbound(id uint64) bool {
	ns.mu.Lock()
	defer ns.mu.Unlock()
	n := ns.byID[id]
	return n != nil && len(n.inbound) > 0
}

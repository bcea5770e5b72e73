package route

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"
)

const (
	// deterrentPrice is the lowest price that is meant to keep traffic off a link, and so says nothing about what sending
	// costs. Spare links, links to a silent origin and sessions that are being replaced have at least this price.
	deterrentPrice = 1000
	// sendPriceDelay is how long a new send price has to last before it applies. The two ends of a link learn of a new
	// price at different times, and each change of the send price is announced for all names.
	sendPriceDelay = 2 * time.Second
)

// sendPrice is what neighbours typically pay to pull from a relay, plus 1. The zero value is none.
type sendPrice uint16

func sendPriceOf(p Price) sendPrice {
	if !p.Set || p.Cost >= deterrentPrice {
		return 0
	}
	return sendPrice(p.Cost + 1)
}

// price undoes sendPriceOf.
func (s sendPrice) price() Price {
	if s == 0 {
		return Price{}
	}
	return PriceOf(uint64(s - 1))
}

// compare is negative if s is cheaper. None comes last, so that a height does not fall at a relay that drops the send price.
func (s sendPrice) compare(o sendPrice) int {
	return cmp.Or(compareBool(s == 0, o == 0), cmp.Compare(s, o))
}

// peerPrice is what a neighbour pays to pull from us, as of its latest announcement on a connection.
type peerPrice struct {
	announced bool  // it has announced a broadcast of another
	pays      Price // not set if the neighbour knows no send prices
}

// sender derives the send price of this relay from its links with cluster peers.
type sender struct {
	links  map[uint64][]*link // by the neighbour's hop id
	price  sendPrice
	next   sendPrice // replaces price at nextAt
	nextAt instant   // 0 = no change is pending
}

// update applies changes of a link.
func (s *sender) update(k *link, now instant) {
	id := k.ID
	if k.gone || !k.Trusted {
		id = 0
	}
	if id == 0 && k.senderID == 0 {
		return
	}
	s.links[k.senderID] = slices.DeleteFunc(s.links[k.senderID], func(l *link) bool { return l == k })
	if len(s.links[k.senderID]) == 0 {
		delete(s.links, k.senderID)
	}
	k.senderID = id
	if id != 0 {
		s.links[id] = append(s.links[id], k)
	}
	s.schedule(now)
}

// learn notes what the metrics of a forwarded route, which can be nil, say about the neighbour's price.
func (s *sender) learn(k *link, m *Metrics, now instant) {
	told := peerPrice{announced: true}
	if m != nil {
		told.pays = m.Pays
	}
	if told != k.peerPrice {
		k.peerPrice = told
		s.update(k, now)
	}
}

// pays returns our price for pulling from a neighbour, over the cheapest connection and at most deterrentPrice.
func (s *sender) pays(id uint64) uint64 {
	price := uint64(deterrentPrice)
	for _, k := range s.links[id] {
		price = min(price, k.price())
	}
	return price
}

// median returns the median of what neighbours pay, over the links whose directions differ in price. There is none
// beside a neighbour that knows no send prices, because that one orders equal heights by hash alone.
func (s *sender) median() sendPrice {
	var prices []uint64
	for id, links := range s.links {
		newest := slices.MaxFunc(links, func(a, b *link) int { return cmp.Compare(a.peer, b.peer) })
		theirs, ours := newest.peerPrice.pays, s.pays(id)
		switch {
		case !newest.peerPrice.announced:
		case !theirs.Set:
			return 0
		case theirs.Cost != ours && max(theirs.Cost, ours) < deterrentPrice:
			prices = append(prices, theirs.Cost)
		}
	}
	if len(prices) == 0 {
		return 0
	}
	slices.Sort(prices)
	return sendPriceOf(PriceOf(prices[(len(prices)-1)/2]))
}

// schedule starts, restarts or cancels the delay of a new send price.
func (s *sender) schedule(now instant) {
	switch median := s.median(); median {
	case s.price:
		s.next, s.nextAt = median, 0
	case s.next:
	default:
		s.next, s.nextAt = median, now.add(sendPriceDelay)
	}
}

// applySendPrice is called when the delay of a new send price is over.
func (t *Table) applySendPrice(now instant) []Change {
	t.sender.price, t.sender.nextAt = t.sender.next, 0
	return t.reviewAll(t.allNames(), now)
}

// allNames returns every entry, sorted by name.
func (t *Table) allNames() []*entry {
	return slices.SortedFunc(maps.Values(t.names), func(a, b *entry) int { return strings.Compare(a.name, b.name) })
}

// unsharedPrice returns the price of the part of a route that no other relay could share: its last link, unless that
// comes straight from the publisher.
func (r *received) unsharedPrice() uint64 {
	if r.direct() {
		return 0
	}
	return r.link.price()
}

package whatif

import (
	"cmp"
	"maps"
	"slices"

	"github.com/moqmesh/moqmesh/internal/fleet"
)

// Answer is a fleet before and after a change. Sums of money are for a day at this load.
type Answer struct {
	CutOff    Change[CutOff] `json:"cut_off"`
	Displaced []Displaced    `json:"displaced"`
	Routes    []Route        `json:"routes"` // of all relays
	Links     []Link         `json:"links"`  // that carry something, the greatest gain first
	// Publishers is what they send to each origin, in Mbit/s.
	Publishers map[string]Change[float64] `json:"publishers"`
	Regions    []Region                   `json:"regions"`
	Currency   string                     `json:"currency,omitempty"` // "" = no file has prices
	Bill
	// Restless: routes were still changing when the simulation ended.
	Restless bool `json:"restless,omitempty"`
	// Rules is nil unless the question has WithRules.
	Rules *Rules `json:"rules,omitempty"`
}

// Change is a value before and after.
type Change[T any] struct {
	Before T `json:"before"`
	After  T `json:"after"`
}

// CutOff is who gets no broadcasts.
type CutOff struct {
	Relays  []string `json:"relays"`  // that work, but have no route
	Regions []string `json:"regions"` // in which no edge serves
}

// Route is the way of the first stream to a relay: the relays from the publisher's to this one; nil = there is none.
type Route struct {
	Relay string `json:"relay"`
	Change[[]string]
}

// Link is one direction of a link.
type Link struct {
	Sender   string          `json:"sender"`
	Receiver string          `json:"receiver"`
	Spare    bool            `json:"spare,omitempty"`
	Capacity float64         `json:"capacity_mbps,omitempty"` // 0 = not stated
	Mbps     Change[float64] `json:"mbps"`
	Bill
}

// Region is the traffic of a region's edges to viewers.
type Region struct {
	ID   string          `json:"id"`
	Mbps Change[float64] `json:"mbps"`
	Bill
}

// Bill is what some traffic costs.
type Bill struct {
	PerDay Change[float64] `json:"cost_per_day"`
	// UnpricedMbps is the traffic that has no price, and so is not in PerDay.
	UnpricedMbps Change[float64] `json:"unpriced_mbps,omitzero"`
}

// Costs returns those of a day.
func (b Bill) Costs() (before, after fleet.Cost) {
	return fleet.Cost{Amount: b.PerDay.Before, UnpricedMbps: b.UnpricedMbps.Before}, fleet.Cost{Amount: b.PerDay.After, UnpricedMbps: b.UnpricedMbps.After}
}

// Partial reports whether some traffic has no price, before or after.
func (b Bill) Partial() bool { return b.UnpricedMbps != Change[float64]{} }

func (b *Bill) add(before, after fleet.Cost) {
	b.PerDay = rounded(b.PerDay.Before+before.Amount, b.PerDay.After+after.Amount)
	b.UnpricedMbps = rounded(b.UnpricedMbps.Before+before.UnpricedMbps, b.UnpricedMbps.After+after.UnpricedMbps)
}

const hoursPerDay = 24

// perDay returns what a rate costs in a day at the price of a gigabyte; nil = there is none.
func perDay(mbps float64, price *float64) fleet.Cost { return fleet.CostOf(mbps, hoursPerDay, price) }

func rounded(before, after float64) Change[float64] {
	return Change[float64]{round(before), round(after)}
}

func compare(was, is outcome) Answer {
	a := Answer{
		CutOff: Change[CutOff]{was.cutOff(), is.cutOff()}, Displaced: is.displaced, Routes: []Route{}, Links: []Link{},
		Publishers: make(map[string]Change[float64]), Currency: cmp.Or(was.file.Currency, is.file.Currency),
	}
	for _, id := range union(was.relays, is.relays) {
		a.Routes = append(a.Routes, Route{id, Change[[]string]{was.ways[id], is.ways[id]}})
	}
	for _, id := range union(regionsOf(was.file), regionsOf(is.file)) {
		r := Region{ID: id, Mbps: rounded(was.viewers[id], is.viewers[id])}
		r.add(perDay(was.viewers[id], was.file.ViewerPrice(id)), perDay(is.viewers[id], is.file.ViewerPrice(id)))
		a.Regions = append(a.Regions, r)
		a.add(r.Costs())
	}
	links := directions(slices.Concat(was.links, is.links))
	for _, ends := range slices.SortedFunc(maps.Keys(links), func(a, b [2]string) int { return slices.Compare(a[:], b[:]) }) {
		l := links[ends]
		l.Mbps = rounded(was.flows[ends], is.flows[ends])
		l.add(perDay(was.flows[ends], was.file.LinkPrice(ends[0], ends[1])), perDay(is.flows[ends], is.file.LinkPrice(ends[0], ends[1])))
		if l.Mbps != (Change[float64]{}) {
			a.Links = append(a.Links, l)
			a.add(l.Costs())
		}
	}
	slices.SortStableFunc(a.Links, func(a, b Link) int { return cmp.Compare(b.Mbps.After-b.Mbps.Before, a.Mbps.After-a.Mbps.Before) })
	for _, id := range union(was.relays, is.relays) {
		ends := [2]string{Publishers, id}
		if was.flows[ends]+is.flows[ends] > 0 || slices.Contains(was.origins, id) || slices.Contains(is.origins, id) {
			a.Publishers[id] = rounded(was.flows[ends], is.flows[ends])
		}
	}
	return a
}

// directions returns both directions of links, by sender and receiver. Of two links between the same relays the later counts,
// except that one which a tree has used is never spare.
func directions(links []link) map[[2]string]Link {
	all := make(map[[2]string]Link)
	inTree := make(map[[2]string]bool)
	for _, l := range links {
		ends := fleet.Pair(l.ID, l.dialler)
		inTree[ends] = inTree[ends] || l.Tree
		l.Spare = l.Spare && !inTree[ends]
		all[[2]string{l.ID, l.dialler}] = Link{Sender: l.ID, Receiver: l.dialler, Spare: l.Spare, Capacity: float64(l.Capacity) / 1e6}
		all[[2]string{l.dialler, l.ID}] = Link{Sender: l.dialler, Receiver: l.ID, Spare: l.Spare, Capacity: float64(l.back) / 1e6}
	}
	return all
}

func regionsOf(f *fleet.File) (ids []string) {
	for _, r := range f.Regions {
		ids = append(ids, r.ID)
	}
	return ids
}

// union returns a, and then what only b has.
func union(a, b []string) []string {
	return slices.Concat(a, slices.DeleteFunc(slices.Clone(b), func(id string) bool { return slices.Contains(a, id) }))
}

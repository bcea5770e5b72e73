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
	PerDay     Change[float64]            `json:"cost_per_day"`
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
	PerDay   Change[float64] `json:"cost_per_day"`
}

// Region is the traffic of a region's edges to viewers.
type Region struct {
	ID     string          `json:"id"`
	Mbps   Change[float64] `json:"mbps"`
	PerDay Change[float64] `json:"cost_per_day"`
}

// gigabytesPerDay is what 1 Mbit/s amounts to.
const gigabytesPerDay = 1e6 / 8 * 24 * 3600 / fleet.Gigabyte

func rounded(before, after float64) Change[float64] {
	return Change[float64]{round(before), round(after)}
}

// priced returns rates, and what they cost in a day at the prices of a gigabyte.
func priced(before, after, priceBefore, priceAfter float64) (mbps, perDay Change[float64]) {
	return rounded(before, after), rounded(before*gigabytesPerDay*priceBefore, after*gigabytesPerDay*priceAfter)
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
		r := Region{ID: id}
		r.Mbps, r.PerDay = priced(was.viewers[id], is.viewers[id], was.file.ViewerPrice(id), is.file.ViewerPrice(id))
		a.Regions = append(a.Regions, r)
		a.PerDay = rounded(a.PerDay.Before+r.PerDay.Before, a.PerDay.After+r.PerDay.After)
	}
	links := directions(slices.Concat(was.links, is.links))
	for _, ends := range slices.SortedFunc(maps.Keys(links), func(a, b [2]string) int { return slices.Compare(a[:], b[:]) }) {
		l := links[ends]
		l.Mbps, l.PerDay = priced(was.flows[ends], is.flows[ends], was.file.LinkPrice(ends[0], ends[1]), is.file.LinkPrice(ends[0], ends[1]))
		if l.Mbps != (Change[float64]{}) {
			a.Links = append(a.Links, l)
			a.PerDay = rounded(a.PerDay.Before+l.PerDay.Before, a.PerDay.After+l.PerDay.After)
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

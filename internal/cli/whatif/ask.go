package whatif

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/fleet"
)

// Question is a fleet under load, and a change.
type Question struct {
	File *fleet.File
	Load Load
	Now  Trouble // what is out of order already; it may name relays that File lacks

	Changed *fleet.File // nil = File stays
	Then    Trouble     // what fails besides; Cordoned is not used
	Moves   []Move

	// Publishers has the share of the streams that is published in each region; the rest is at home. Empty = they are spread
	// like the viewers. It matters only with near origins.
	Publishers map[string]float64
	WithRules  bool // the answer is to have Rules

	// RoundTrips has those between regions, by [fleet.Pair]; the ones in the file come first. They bound planned trees, and
	// are taken as how much further away one region is for the viewers of the other.
	RoundTrips map[[2]string]time.Duration

	// HopIDs has the hop ids of all relays and of the [Publishers]; nil = any. Together with the names of streams they
	// decide between routes of the same price.
	HopIDs map[string]uint64
}

// Ask returns the fleet before and after the change. The error says what the question names that the fleet lacks.
func Ask(q Question) (Answer, error) {
	changed := cmp.Or(q.Changed, q.File)
	if len(q.Load.Streams) == 0 {
		return Answer{}, errors.New("the load has no stream")
	}
	if a, b := q.File.Currency, changed.Currency; a != b && a != "" && b != "" {
		return Answer{}, fmt.Errorf("prices in %s cannot be compared with prices in %s", a, b)
	}
	if err := checkTrouble(changed, q.Now.Cordoned, q.Then); err != nil {
		return Answer{}, err
	}
	was, will := make(audience), make(audience)
	for _, id := range edgesOf(q.File, "") {
		was[id], will[id] = q.Load.Edges[id], q.Load.Edges[id]
	}
	will.grow(q.File, changed, q.Moves)
	if err := will.move(changed, maps.Clone(will), q.Moves); err != nil {
		return Answer{}, err
	}

	placedIn := q.File // so that the change does not alter what was before
	if len(q.Publishers) > 0 {
		placedIn = changed
	}
	streams, err := placePublishers(q.Load.Streams, placedIn, q.Publishers, was)
	if err != nil {
		return Answer{}, err
	}
	return q.answer(changed, streams, was, will), nil
}

// answer runs the meshes for a question that has been checked.
func (q Question) answer(changed *fleet.File, streams []Stream, was, will audience) Answer {
	hopIDs := make(map[string]uint64)
	maps.Copy(hopIDs, q.HopIDs)
	m := newMesh(streams, hopIDs, q.RoundTrips)
	before := m.observe(q.File, newNetwork(q.File, q.Now), was)
	near, restless := q.File.NearOrigins, m.restless
	observe := func(f *fleet.File) outcome {
		if f.NearOrigins != near { // it applies to broadcasts that begin afterwards
			m, near = newMesh(streams, hopIDs, q.RoundTrips), f.NearOrigins
		}
		o := m.observe(q.File, newNetwork(f, q.Now).without(q.Then), maps.Clone(will))
		restless = restless || m.restless
		return o
	}
	after := observe(changed)
	a := compare(before, after)
	if q.WithRules {
		a.Rules = &Rules{Affinity: after.affinity(q.Load), Prices: after.prices(streams, q.RoundTrips)}
		a.Rules.CheapestTrees = after.cheapestTrees(m, observe)
		a.Rules.NearOrigins = after.nearOrigins(streams, observe)
	}
	a.Restless = restless
	return a
}

// outcome is a mesh that has settled.
type outcome struct {
	network
	ways      map[string][]string   // of the first stream, by relay
	flows     map[[2]string]float64 // Mbit/s by sender and receiver; the sender can be Publishers
	viewers   map[string]float64    // Mbit/s by region
	displaced []Displaced
	audience  audience

	local, remote float64 // see NearOrigins
}

// observe makes the mesh a network, seats an audience, and returns what then flows.
func (m *mesh) observe(before *fleet.File, n network, a audience) outcome {
	if n.file.CheapestTrees { // relays keep the last plan until the API has seen the change
		n = n.planned(m.plan)
	}
	m.become(n)
	o := outcome{network: n, audience: a, ways: make(map[string][]string), flows: make(map[[2]string]float64), viewers: make(map[string]float64)}
	o.displaced = a.rehouse(before, n, m.serves)
	if n.file.CheapestTrees {
		o.network = n.planned(m.forecast(n, a, n.file.TreeBudget).plan)
		m.become(o.network)
	}
	m.watch(a)
	o.local, o.remote = m.crossings(n.file, true), m.crossings(n.file, false)
	for _, id := range n.relays {
		o.ways[id] = m.way(id, 0)
		o.viewers[n.file.RegionOf(id)] += a[id].Viewers
	}
	for stream := range m.streams {
		flows := make(map[[2]string]float64) // a link carries one copy for all who are behind it
		for _, id := range n.relays {
			sender, mbps := Publishers, a[id].pulls(stream)
			for _, receiver := range m.way(id, stream) {
				flows[[2]string{sender, receiver}] = max(flows[[2]string{sender, receiver}], mbps)
				sender = receiver
			}
		}
		for ends, mbps := range flows {
			o.flows[ends] += mbps
		}
	}
	return o
}

// cutOff returns the relays that work but have no route, and the regions in which no edge serves.
func (o outcome) cutOff() CutOff {
	c := CutOff{Relays: []string{}, Regions: []string{}}
	serves := func(id string) bool { return o.ways[id] != nil }
	c.Relays = append(c.Relays, slices.DeleteFunc(slices.Clone(o.relays), serves)...)
	for _, r := range o.file.Regions {
		if !r.Transit && !slices.ContainsFunc(edgesOf(o.file, r.ID), serves) {
			c.Regions = append(c.Regions, r.ID)
		}
	}
	return c
}

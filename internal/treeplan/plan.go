package treeplan

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/treelist"
)

// detourPerLink is what a relay adds to the price of links outside the tree, for each link above it. A relay that has lost
// its parent then pays less for a detour than those below it would, and they stay behind it.
const detourPerLink = 1000

// Plan is the trees of a fleet. It is immutable, and is stored as JSON.
type Plan struct {
	Issued time.Time `json:"issued"`
	// Began is when the first of an unbroken series of plans was issued.
	Began   time.Time `json:"began"`
	Terms   string    `json:"terms"`   // see Network.terms
	Regions []string  `json:"regions"` // the ids that trees and RoundTrips are indexed by

	RoundTrips [][]time.Duration      `json:"round_trips_ns"`
	Defaults   map[string]PlannedTree `json:"defaults"` // by source
	Streams    map[string]PlannedTree `json:"streams"`  // by path
	// Links are those that a tree uses, or did until recently; one for each pair of regions, in order.
	Links []Dial `json:"links"`
	// Settled: every relay has had the time to follow the first plan, so links from before it can close.
	Settled bool `json:"settled"`
}

// PlannedTree is a tree that reaches every region.
type PlannedTree struct {
	Source   string   `json:"source"`
	Parents  Tree     `json:"parents"`
	HoldDown HoldDown `json:"hold_down"`
}

// Dial is a link between the origins of two regions.
type Dial struct {
	From string `json:"from"` // it dials
	To   string `json:"to"`
}

// Check returns an error unless a plan that was read from a store is safe to use.
func (p *Plan) Check() error {
	size := len(p.Regions)
	ragged := func(row []time.Duration) bool { return len(row) != size }
	if size > MaxRegions || len(p.RoundTrips) != size || slices.ContainsFunc(p.RoundTrips, ragged) {
		return errors.New("its regions and round trips do not match")
	}
	index := indexOf(p.Regions)
	for _, trees := range []map[string]PlannedTree{p.Defaults, p.Streams} {
		for _, t := range trees {
			source, known := index[t.Source]
			stray := func(parent byte) bool { return parent != none && int(parent) >= size }
			if !known || len(t.Parents) != size || slices.ContainsFunc(t.Parents, stray) ||
				t.Parents[source] != none || len(t.Parents.descend(nil, source)) != size {
				return errors.New("one of its trees does not reach every region")
			}
		}
	}
	return nil
}

// Has reports whether a region is in the plan, which may be nil.
func (p *Plan) Has(region string) bool { return p != nil && slices.Contains(p.Regions, region) }

// Tree returns the tree of a stream, and whether that is its own. It is nil if the source has none.
func (p *Plan) Tree(path, source string) (t Tree, own bool) {
	if s, ok := p.Streams[path]; ok && s.Source == source {
		return s.Parents, true
	}
	return p.Defaults[source].Parents, false
}

// Branches returns the place of a region in all trees, with relays named by their regions. A stream is left out where
// the default tree says the same.
func (p *Plan) Branches(region string) (all []treelist.Branch) {
	at := slices.Index(p.Regions, region)
	if at < 0 {
		return nil
	}
	type place struct {
		source, parent string
		depth          int
	}
	placeIn := func(t PlannedTree) place { return place{t.Source, p.Regions[t.Parents[at]], t.Parents.depth(at)} }
	branch := func(l place, streams []string) treelist.Branch {
		return treelist.Branch{Source: l.source, Streams: streams, Parent: l.parent, Detour: uint32(l.depth * detourPerLink)}
	}
	defaults := make(map[string]place)
	for source, t := range p.Defaults {
		if source != region {
			defaults[source] = placeIn(t)
			all = append(all, branch(defaults[source], nil))
		}
	}
	streams := make(map[place][]string)
	for _, path := range slices.Sorted(maps.Keys(p.Streams)) {
		t := p.Streams[path]
		if t.Source == region {
			continue
		}
		if l := placeIn(t); l != defaults[t.Source] || hasAncestor(p.Streams, path) {
			streams[l] = append(streams[l], path)
		}
	}
	for l, paths := range streams {
		all = append(all, branch(l, paths))
	}
	slices.SortFunc(all, func(a, b treelist.Branch) int {
		return cmp.Or(cmp.Compare(a.Source, b.Source), slices.Compare(a.Streams, b.Streams))
	})
	return all
}

// hasAncestor reports whether a path lies below one of the keys. Relays would give it the tree of that one.
func hasAncestor[T any](paths map[string]T, path string) bool {
	for end := strings.LastIndexByte(path, '/'); end > 0; end = strings.LastIndexByte(path[:end], '/') {
		if _, ok := paths[path[:end]]; ok {
			return true
		}
	}
	return false
}

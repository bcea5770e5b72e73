package treeplan

import "encoding/binary"

// The work of one round, in links looked at. Most trees are optimal after the descent, which is cheap, so escapes get
// the smaller part.
const (
	descentWork = 40_000_000
	escapeWork  = 10_000_000
)

// finder searches the trees of one network, and remembers those that were asked for in this round or the last.
type finder struct {
	network     Network
	graphs      map[int]*graph // by source
	paths       map[int]Tree   // by source, see cheapestPaths
	found, last map[string]finding
	// descents and escapes are the work that is left in this round.
	descents, escapes int
}

type finding struct {
	tree    Tree
	escaped bool // it has been through search.escape
}

func newFinder(n Network) *finder {
	return &finder{network: n, graphs: make(map[int]*graph), paths: make(map[int]Tree)}
}

func (f *finder) beginRound() {
	f.found, f.last = make(map[string]finding), f.found
	f.descents, f.escapes = descentWork, escapeWork
}

func (f *finder) graph(source int) *graph {
	if f.graphs[source] == nil {
		f.graphs[source] = newGraph(f.network, source)
	}
	return f.graphs[source]
}

// cheapestPaths returns the tree in which each region is on its own cheapest path.
func (f *finder) cheapestPaths(g *graph) Tree {
	if f.paths[g.source] == nil {
		f.paths[g.source] = g.extended(emptyTree(len(g.limits)))
	}
	return f.paths[g.source]
}

// cheapest returns the best tree found for an audience, which reaches no other regions. full lists the links that the
// caller has penalised in g. The search begins with start, which is also the result if this round has no work left.
func (f *finder) cheapest(g *graph, audience []int, full []arc, start Tree) Tree {
	key := keyOf(g.source, audience, full)
	known, ok := f.found[key]
	if !ok {
		known, ok = f.last[key]
	}
	if !ok && f.descents <= 0 {
		return start.pruned(audience)
	}
	if !ok {
		s := newSearch(g, audience, start)
		s.descend()
		known, f.descents = finding{tree: s.tree}, f.descents-s.work
	}
	if !known.escaped && f.escapes > 0 {
		s := newSearch(g, audience, known.tree)
		s.escape(escapeWork)
		known, f.escapes = finding{tree: s.tree, escaped: true}, f.escapes-s.work
	}
	f.found[key] = known
	return known.tree
}

func keyOf(source int, audience []int, full []arc) string {
	key := []byte{byte(source), byte(len(audience))}
	for _, at := range audience {
		key = append(key, byte(at))
	}
	for _, a := range full {
		key = binary.BigEndian.AppendUint16(key, uint16(a.from<<8|a.to))
	}
	return string(key)
}

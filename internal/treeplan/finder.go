package treeplan

import "encoding/binary"

// The work of one round, in links looked at. Most trees are optimal after the descent, which is cheap, so escapes get
// the smaller part.
const (
	descentWork = 20_000_000
	escapeWork  = 10_000_000
)

// finder searches the trees of one network, and remembers those that were asked for in this round or the last.
type finder struct {
	network     Network
	graphs      map[int]*graph // by source
	paths       map[int]Tree   // by source, see cheapestPaths
	spanning    map[int]Tree   // by source, see startFor
	found, last map[string]finding
	// descents and escapes are the work that is left in this round.
	descents, escapes int
}

type finding struct {
	tree    Tree
	escaped bool // it has been through search.escape
}

func newFinder(n Network) *finder {
	return &finder{network: n, graphs: make(map[int]*graph), paths: make(map[int]Tree), spanning: make(map[int]Tree)}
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
// caller has penalised in g. whole is any tree that reaches every region. If this round has no work left, the result is that of startFor.
func (f *finder) cheapest(g *graph, audience []int, full []arc, whole Tree) Tree {
	key := keyOf(g.source, audience, full)
	known, ok := f.found[key]
	if !ok {
		known, ok = f.last[key]
	}
	if !ok && f.descents <= 0 {
		return f.startFor(g, audience, whole).pruned(audience)
	}
	if !ok {
		s := newSearch(g, audience, f.startFor(g, audience, whole))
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

// startFor returns the tree that a search begins with: whole, or the source's tree for viewers in every region if that is
// cheaper. One search then serves all the streams that are watched nearly everywhere.
func (f *finder) startFor(g *graph, audience []int, whole Tree) Tree {
	if f.spanning[g.source] == nil {
		s := newSearch(g, whole.descend(nil, g.source)[1:], whole)
		s.descend()
		f.spanning[g.source], f.descents = s.tree, f.descents-s.work
	}
	if spanning := f.spanning[g.source]; cheaper(g.cost(spanning, audience), g.cost(whole, audience)) {
		return spanning
	}
	return whole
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

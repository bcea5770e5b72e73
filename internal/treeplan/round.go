package treeplan

import (
	"bytes"
	"cmp"
	"slices"
	"time"
)

// round derives one plan from the plan in force.
type round struct {
	now      time.Time
	finder   *finder
	network  Network
	index    map[string]int // of the regions in network
	before   *Plan          // empty if there was none
	next     *Plan
	renumber []byte // the new index of each region in before; none = it is gone

	newTerms bool // hold-downs do not apply
	moved    bool // a tree that is in use has changed
	pathSize int  // of the streams so far, see roomForNew
}

func newRound(now time.Time, f *finder, inForce *Plan) *round {
	n := f.network
	r := &round{now: now, finder: f, network: n, index: indexOf(n.ids()), before: cmp.Or(inForce, &Plan{Began: now})}
	r.next = &Plan{
		Issued: now, Began: r.before.Began, Terms: n.terms(), Regions: n.ids(), RoundTrips: n.roundTrips(),
		Defaults: make(map[string]PlannedTree), Streams: make(map[string]PlannedTree),
	}
	r.newTerms, r.renumber = r.next.Terms != r.before.Terms, emptyTree(len(r.before.Regions))
	for old, id := range r.before.Regions {
		if at, ok := r.index[id]; ok {
			r.renumber[old] = byte(at)
		}
	}
	return r
}

// inherit returns the part of an earlier tree that still works, and the hold-down that still applies to it.
func (r *round) inherit(old PlannedTree) (Tree, HoldDown) {
	t := emptyTree(len(r.network.Regions))
	for at, parent := range old.Parents {
		if parent != none && r.renumber[at] != none {
			t[r.renumber[at]] = r.renumber[parent]
		}
	}
	if r.newTerms {
		old.HoldDown = HoldDown{}
	}
	return r.finder.graph(r.index[old.Source]).workingPart(t), old.HoldDown
}

// planDefaults makes the default trees. A source keeps its tree for as long as one of its streams has its own.
func (r *round) planDefaults(demands []demand) {
	sources := make(map[string]bool)
	for _, d := range demands {
		sources[d.Source] = true
	}
	for _, t := range r.before.Streams {
		sources[t.Source] = true
	}
	for at, region := range r.network.Regions {
		if region.Source || sources[region.ID] {
			t := r.defaultTree(region.ID, r.finder.graph(at))
			r.moved = r.moved || !bytes.Equal(t.Parents, r.before.Defaults[region.ID].Parents)
			r.next.Defaults[region.ID] = t
		}
	}
}

func (r *round) defaultTree(source string, g *graph) PlannedTree {
	best := r.finder.cheapestPaths(g)
	old, had := r.before.Defaults[source]
	if !had {
		return PlannedTree{Source: source, Parents: best}
	}
	kept, holdDown := r.inherit(old)
	kept = g.completed(kept, best)
	for at := range kept {
		region := []int{at}
		if holdDown.over(r.now) && g.cost(best, region) < (1-streamSaving)*g.cost(kept, region) {
			return PlannedTree{source, best, holdDown.next(r.now)}
		}
	}
	return PlannedTree{source, kept, holdDown}
}

// choice is what a stream would use with and without optional changes.
type choice struct {
	demand
	kept     Tree // reaches every region
	better   Tree // the same; nil = there is no reason to move
	holdDown HoldDown
	own      bool // it has its own tree even if it does not move
	movable  bool // the list of peers has room for its path
	broken   bool // its tree has failed, so it moves whatever that saves
}

// planStreams decides which streams get which tree.
func (r *round) planStreams(demands []demand) {
	choices, used := make([]choice, len(demands)), newLoad(r.network)
	for i, d := range demands {
		choices[i] = r.present(d)
		used.add(choices[i].kept, d.audience, d.Mbps)
	}
	var bill, saving float64
	required := false
	for i := range choices {
		c := &choices[i]
		bill += c.Mbps * c.price(r.network, c.kept)
		if c.movable && (c.broken || c.holdDown.over(r.now)) {
			saving += c.Mbps * r.improve(c, used)
		}
		required = required || c.broken
	}
	worthwhile := required || saving >= planSaving*bill
	for _, c := range choices {
		switch {
		case c.better != nil && worthwhile:
			r.setTree(c.Path, PlannedTree{c.Source, c.better, c.holdDown.next(r.now)})
		case c.own:
			r.setTree(c.Path, PlannedTree{c.Source, c.kept, c.holdDown})
		}
	}
	r.separateNested(choices)
}

// separateNested gives a stream its own tree if it lies below one that has, since it would otherwise follow that.
func (r *round) separateNested(choices []choice) {
	for _, c := range choices {
		if _, own := r.next.Streams[c.Path]; !own && c.movable && hasAncestor(r.next.Streams, c.Path) {
			r.setTree(c.Path, PlannedTree{c.Source, c.kept, c.holdDown})
		}
	}
}

func (r *round) setTree(path string, t PlannedTree) {
	r.moved = r.moved || !bytes.Equal(t.Parents, r.before.Streams[path].Parents)
	r.next.Streams[path] = t
}

// present returns the tree that a stream has now, repaired if need be.
func (r *round) present(d demand) choice {
	r.pathSize += sizeOf(d.Path)
	defaultTree := r.next.Defaults[d.Source].Parents
	old, had := r.before.Streams[d.Path]
	if !had || old.Source != d.Source || r.pathSize > roomForOld {
		return choice{demand: d, kept: defaultTree, movable: r.pathSize <= roomForNew}
	}
	working, holdDown := r.inherit(old)
	c := choice{demand: d, holdDown: holdDown, own: true, movable: true, broken: !working.reaches(d.audience)}
	if r.newTerms { // regions without viewers follow the new default tree
		working = working.pruned(d.audience)
	}
	c.kept = r.finder.graph(d.source).completed(working, defaultTree)
	return c
}

// improve looks for a better tree, and moves the stream's load there. It returns what that saves on a gigabyte, in
// which a link that is full or down counts with its penalty.
func (r *round) improve(c *choice, used *load) (saving float64) {
	g, defaultTree := r.finder.graph(c.source), r.next.Defaults[c.Source].Parents
	used.add(c.kept, c.audience, -c.Mbps)
	best, closed := r.finder.cheapest(g, c.audience, nil, defaultTree), used.closedTo(c.demand, c.kept)
	undo := g.penalise(closed)
	if slices.ContainsFunc(closed, func(a arc) bool { return int(best[a.to]) == a.from }) {
		best = r.finder.cheapest(g, c.audience, closed, defaultTree)
	}
	saving = g.cost(c.kept, c.audience) - g.cost(best, c.audience)
	undo()
	enough := streamSaving * c.price(r.network, c.kept)
	if c.broken {
		enough = 0
	}
	if saving <= enough {
		used.add(c.kept, c.audience, c.Mbps)
		return 0
	}
	c.better = g.completed(best, defaultTree)
	used.add(c.better, c.audience, c.Mbps)
	return saving
}

// keepIdle carries over the tree of a stream without a demand, if its source is still there.
func (r *round) keepIdle(path string) {
	old := r.before.Streams[path]
	source, ok := r.index[old.Source]
	r.pathSize += sizeOf(path)
	if !ok || r.pathSize > roomForOld {
		return
	}
	working, holdDown := r.inherit(old)
	r.setTree(path, PlannedTree{old.Source, r.finder.graph(source).completed(working, r.next.Defaults[old.Source].Parents), holdDown})
}

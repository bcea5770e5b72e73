package treeplan

import (
	"maps"
	"reflect"
	"slices"
	"time"
)

const (
	// A stream moves if that saves streamSaving of its cost, and only if all moves together save planSaving of the bill.
	streamSaving = 0.02
	planSaving   = 0.01
	// treeLinger is how long a stream keeps its tree after it was last published and watched.
	treeLinger = 10 * time.Minute
	// tidyEvery spaces the plans that move nothing, and only drop what is unused or record round trips.
	tidyEvery = time.Minute
)

// Planner makes a series of plans. What it remembers between them only saves work and damps changes, so a new one can
// continue the plans of another. The zero value is ready. It is not safe for concurrent use.
type Planner struct {
	steadier steadier
	finder   *finder              // of the steadied network in the last call of Next
	unbound  *finder              // the same without budget, capacities or failures; nil = not needed yet
	seen     map[string]time.Time // when each stream with a tree last had a demand
	dials    dials
}

// Next returns the plan to use from now on. That is inForce, which may be nil, unless there is a reason to replace it.
// Call it every few seconds. Streams must have different paths.
func (p *Planner) Next(now time.Time, inForce *Plan, n Network, streams []Stream) *Plan {
	n = p.steadier.steady(now, n, inForce)
	if p.finder == nil || !sameNetwork(p.finder.network, n) {
		p.finder, p.unbound = newFinder(n), nil
	}
	p.finder.beginRound()
	r := newRound(now, p.finder, inForce)
	demands := demandsOf(n, streams)
	r.planDefaults(demands)
	r.planStreams(demands)
	p.keepIdleTrees(r, demands)

	next := r.next
	next.Links = p.dials.update(now, next, r.before.Links, n)
	next.Settled = r.before.Settled || now.Sub(next.Began) >= linkLinger
	missingLinks := slices.ContainsFunc(next.Links, func(d Dial) bool { return !r.before.Dials(d.From, d.To) })
	if r.moved || r.newTerms || missingLinks || now.Sub(r.before.Issued).Abs() >= tidyEvery && !sameContent(r.before, next) {
		return next
	}
	return inForce
}

func sameNetwork(a, b Network) bool {
	return a.Budget == b.Budget && a.Home == b.Home && slices.Equal(a.Regions, b.Regions) && slices.EqualFunc(a.Links, b.Links, slices.Equal)
}

// sameContent compares two plans between which no stream has moved.
func sameContent(a, b *Plan) bool {
	return len(a.Streams) == len(b.Streams) && len(a.Defaults) == len(b.Defaults) && a.Settled == b.Settled &&
		slices.Equal(a.Links, b.Links) && reflect.DeepEqual(a.RoundTrips, b.RoundTrips)
}

// keepIdleTrees carries over the trees of streams that have just lost their publisher or their viewers, as far as there
// is room. Their hold-downs would otherwise be forgotten.
func (p *Planner) keepIdleTrees(r *round, demands []demand) {
	seen := make(map[string]time.Time, len(demands))
	for _, d := range demands {
		seen[d.Path] = r.now
	}
	for _, path := range slices.Sorted(maps.Keys(r.before.Streams)) {
		if _, live := seen[path]; live {
			continue
		}
		last, known := p.seen[path]
		if !known {
			last = r.now
		}
		seen[path] = last
		if r.now.Sub(last) < treeLinger {
			r.keepIdle(path)
		}
	}
	p.seen = seen
}

package simmesh

import (
	"maps"
	"slices"

	"github.com/moqmesh/moqmesh/internal/route"
)

// tree is what relays pull to bring one path to its viewers.
type tree struct {
	relays     map[*Relay]bool
	directions []string
	paid       uint64   // for links between relays
	roots      []*Relay // that have a publisher as their first route
}

// grow adds a relay to the tree, and all that it pulls from.
func (j *judge) grow(t *tree, r *Relay, path string) {
	if t.relays[r] {
		return
	}
	t.relays[r] = true
	for _, c := range r.inUse(path) {
		from := j.relayOf(c.Link.ID)
		switch {
		case from != nil:
			t.directions = append(t.directions, direction(from, r))
			t.paid += j.between(from, r).price(r)
			j.grow(t, from, path)
		case c.State == route.Serving:
			t.roots = append(t.roots, r)
		}
	}
}

// inspectTrees compares the routes in use with the subscriptions, and with the cheapest paths.
func (j *judge) inspectTrees(f Failures) {
	audience := map[*Relay]bool{}
	for _, v := range j.watching() {
		if slices.ContainsFunc(v.readers, func(r *reader) bool { return r.exited }) {
			return // it has failed already, and needs fewer tracks than the others
		}
		if r := v.relay(); r != nil {
			audience[r] = true
		}
	}
	want := map[string]int{}
	for _, path := range j.paths {
		t := &tree{relays: map[*Relay]bool{}}
		for r := range audience {
			j.grow(t, r, path)
		}
		for _, d := range t.directions {
			want[d] += len(j.tracks)
		}
		switch p := j.onlySource(path); {
		case p == nil, j.m.protect, j.hasCapacities(): // the last two are reasons to pay more
		case j.followsPlans():
			j.inspectPlan(f, t, path, audience)
		default:
			j.inspectBill(f, t, p, audience)
		}
	}
	if got := j.subscriptions(); !maps.Equal(got, want) {
		f.add(Copies, "subscriptions are %v, want %v", got, want)
	}
}

func (j *judge) hasCapacities() bool {
	return slices.ContainsFunc(j.links, func(l *scriptLink) bool { return l.capacity > 0 })
}

// onlySource returns the publisher from which all viewers get a path, or nil.
func (j *judge) onlySource(path string) (p *scriptPublisher) {
	for _, v := range j.watching() {
		source := v.video(path).publisher
		if source == nobody || p != nil && p.index != source {
			return nil
		}
		p = j.publishers[source]
	}
	return p
}

func (j *judge) inspectBill(f Failures, t *tree, p *scriptPublisher, audience map[*Relay]bool) {
	distances := j.distances(p)
	var unshared uint64
	for r := range audience {
		d, reachable := distances[r]
		if !reachable {
			return
		}
		unshared += d
	}
	paid := t.paid
	for _, r := range t.roots {
		if p.priceAt(r) > distances[r] {
			f.add(Spare, "P%d sends to its spare relay %s", p.index, r.name)
			return
		}
		paid += p.priceAt(r)
	}
	if paid > unshared {
		f.add(Expensive, "%v costs %d, unshared shortest paths %d", t.directions, paid, unshared)
	}
}

// inspectUnwatched demands shortest paths for the broadcast that no discount applies to.
func (j *judge) inspectUnwatched(f Failures) {
	if len(j.publishers) == 0 || j.hasCapacities() || j.followsPlans() {
		return
	}
	p := j.publishers[0]
	for r, shortest := range j.distances(p) {
		t := &tree{relays: map[*Relay]bool{}}
		j.grow(t, r, unwatched)
		if len(t.roots) == 0 || t.paid+p.priceAt(t.roots[0]) > shortest {
			f.add(Detour, "%s would pull an unwatched broadcast over %v, want a path of cost %d",
				r.name, t.directions, shortest)
		}
	}
}

package simmesh

import (
	"math"
	"slices"
	"time"
)

const (
	// restTimeout is how long a mesh may take to recover. It covers a hold-down that has doubled once.
	restTimeout = 90 * time.Second
	// restTime is how long no route may change for the mesh to be at rest.
	restTime = 8 * time.Second
	// maxLag is how far a viewer may be behind the publisher at rest.
	maxLag = 2 * time.Second
)

// checkRest waits until the mesh is at rest and right, and reports what is wrong if it never is.
func (j *judge) checkRest() {
	right := func() bool { return len(j.inspect()) == 0 }
	j.await(never, func() bool { return j.now() >= j.listsRead && !j.recovering() })
	j.await(j.settings.Duration("rest", restTimeout), right)
	if j.inspect()[Restless] != "" { // a hold-down may have ended just now
		j.await(j.settings.Duration("still", restTime)+4*time.Second, right)
	}
	for c, what := range j.inspect() {
		j.fail(c, "%s", what)
	}
	if j.decided() {
		return
	}

	// Only a new group shows whether the subscription to a quiet track has survived.
	j.trace("at rest; quiet tracks get a group")
	for _, track := range j.tracks {
		if !(trackID{name: track}).continuous() {
			j.writeAll(track)
		}
	}
	j.advance(maxLag + sampleEvery)
	if what := j.inspect()[Stuck]; what != "" {
		j.fail(Stuck, "%s", what)
	}
}

// recovering reports whether a fault that is over may still have an effect.
func (j *judge) recovering() bool {
	return slices.ContainsFunc(j.links, func(l *scriptLink) bool { return j.now() < l.recovered }) ||
		slices.ContainsFunc(j.publishers, func(p *scriptPublisher) bool { return j.now() < p.uplink.recovered })
}

// inspect returns what would be wrong if the mesh stayed as it is.
func (j *judge) inspect() Failures {
	f := Failures{}
	if j.now()-j.lastMove < j.settings.Duration("still", restTime) {
		f.add(Restless, "a route changed at %s", seconds(j.lastMove))
	}
	j.inspectLinks(f)
	j.inspectClients(f)
	j.inspectViewers(f)
	j.inspectUnwatched(f)
	j.inspectTrees(f)
	return f
}

func (j *judge) inspectLinks(f Failures) {
	for _, l := range j.links {
		if l.unlisted > 0 || len(l.faults) > 0 || !l.from.up() || !l.to.up() {
			continue
		}
		if l.healthySince == never {
			f.add(LinkDown, "%v has no session", l)
		}
		for side, r := range l.relays() {
			other := l.relays()[1-side]
			for _, c := range r.origin.Explain(j.paths[0]) {
				planned := j.followsPlans() && (c.PriceFrom == "tree" || c.PriceFrom == "detour")
				if c.Link.ID == other.id && !planned && c.Price != l.price(r) {
					f.add(WrongPrice, "%s costs %d, want %d", direction(other, r), c.Price, l.price(r))
				}
			}
		}
	}
}

// inspectClients makes sure that no check passes merely because a client has not reconnected.
func (j *judge) inspectClients(f Failures) {
	for _, p := range j.publishers {
		for _, r := range p.relays {
			_, connected := p.healthySince[r]
			if !connected && !p.left && len(p.uplink.faults) == 0 && r.up() {
				f.add(LinkDown, "P%d has no session with %s", p.index, r.name)
			}
		}
	}
	for _, v := range j.watching() {
		if v.relay() == nil && slices.ContainsFunc(v.relays, (*Relay).up) {
			f.add(LinkDown, "the viewer at %s has no session", v.step.Target)
		}
	}
}

// cheapest returns the publishers with the lowest price among those that a viewer can reach.
func (j *judge) cheapest(v *scriptViewer) (best []int) {
	lowest := math.MaxInt
	for i, since := range v.reachable {
		switch cost := j.publishers[i].cost; {
		case since == never:
		case cost < lowest:
			lowest, best = cost, []int{i}
		case cost == lowest:
			best = append(best, i)
		}
	}
	return best
}

func (j *judge) inspectViewers(f Failures) {
	working := map[string]int{} // a publisher of each path that has viewers
	for _, v := range j.watching() {
		best := j.cheapest(v)
		for _, r := range v.readers {
			source := v.video(r.path).publisher
			other, shared := working[r.path]
			switch {
			case len(best) == 0 || r.exited:
			case source == nobody || j.publishers[source].left ||
				j.now()-j.publishers[source].sentAt(r.trackID, r.next(source)) > maxLag:
				f.add(Stuck, "%s is behind; its last frame came at %s", v.label(r), seconds(r.last))
			case !slices.Contains(best, source):
				f.add(Standby, "%s comes from P%d, want P%d", v.label(r), source, best[0])
			case shared && other != source && slices.Contains(best, other):
				f.add(Split, "P%d and P%d both have viewers of %s", other, source, r.path)
			default:
				working[r.path] = source
			}
		}
	}
}

package simmesh

import (
	"math"
	"slices"
	"time"
)

// maxOverCheapest is how much a planned tree may cost, in percent of the cheapest.
const maxOverCheapest = 105

// followsPlans reports whether the script's broadcasts travel along planned trees.
func (j *judge) followsPlans() bool { return j.api != nil && !j.m.protect }

// inspectPlan judges the tree that brings a path from its only publisher to an audience.
func (j *judge) inspectPlan(f Failures, t *tree, path string, audience map[*Relay]bool) {
	if len(t.roots) != 1 {
		return
	}
	j.inspectParents(f, t.roots[0], path)
	if j.api.outages == 0 {
		j.inspectCost(f, t, path, audience)
	}
}

// inspectParents demands that relays pull from their parents in the last plan that they have fetched, also while the API
// is dead. Exempt are those whose way along the tree is broken.
func (j *judge) inspectParents(f Failures, source *Relay, path string) {
	last := source.list.served.Load()
	outOfStep := func(r *Relay) bool { l := r.list.served.Load(); return l == nil || l.plan != last.plan }
	if last == nil || slices.ContainsFunc(j.aliveRelays(), outOfStep) {
		return
	}
	parents, _ := last.plan.Tree(path, source.name)
	for reached := []*Relay{source}; len(reached) > 0; reached = reached[1:] {
		parent := reached[0]
		for at, above := range parents {
			r := j.m.Relay(last.plan.Regions[at])
			if int(above) != slices.Index(last.plan.Regions, parent.name) || j.between(r, parent).healthySince == never ||
				!r.recognises(source) || !r.recognises(parent) {
				continue
			}
			if via := r.Via(path); via != parent.name {
				f.add(OffTree, "%s pulls %s from %q, want its parent %s", r.name, path, via, parent.name)
			}
			reached = append(reached, r)
		}
	}
}

// recognises reports whether a relay can know the present hop id of another: from its list, or from dialling it.
func (r *Relay) recognises(other *Relay) bool {
	return r.list.served.Load().trees.Relays[other.name].ID == other.id || r.reaches(other)
}

// inspectCost compares a tree in use with the cheapest one, and its delays with the budget.
func (j *judge) inspectCost(f Failures, t *tree, path string, audience map[*Relay]bool) {
	search := treeSearch{j: j, source: t.roots[0], audience: audience, cheapest: math.MaxInt}
	search.grow(map[*Relay]time.Duration{search.source: 0}, 0)
	if search.cheapest == math.MaxInt { // faults leave no tree within the budget
		return
	}
	paid := 0
	for r := range t.relays {
		hops := r.Hops(path)
		var delay time.Duration
		for i := 1; i < len(hops); i++ {
			from, to := j.m.Relay(hops[i-1]), j.m.Relay(hops[i])
			delay += j.between(from, to).delay
			if to == r {
				paid += j.cents(from, to)
			}
		}
		if !search.inTime(r, delay) {
			f.add(OverBudget, "%s gets %s over %v after %v, more than %v late", r.name, path, hops, delay, j.budget())
		}
	}
	if paid*100 > search.cheapest*maxOverCheapest {
		f.add(Expensive, "%v costs %d cents, the cheapest tree %d", t.directions, paid, search.cheapest)
	}
}

// audit demands now what inspectCost does at rest.
func (j *judge) audit() {
	f := Failures{}
	j.inspectTrees(f)
	for _, c := range []Check{Expensive, OverBudget, OffTree, Copies} {
		if f[c] != "" {
			j.fail(Expect, "%s", f[c])
		}
	}
}

// treeSearch enumerates the trees over relays that run and links without a fault. It shares no code with the planner.
type treeSearch struct {
	j        *judge
	source   *Relay
	audience map[*Relay]bool
	cheapest int // in cents, of the trees so far
}

// grow tries every way to add a path to a tree, which is given by the delay of each of its relays.
func (s *treeSearch) grow(delays map[*Relay]time.Duration, cents int) {
	for _, target := range s.j.m.relays {
		if _, reached := delays[target]; reached || !s.audience[target] {
			continue
		}
		for _, from := range s.j.m.relays {
			if _, reached := delays[from]; reached {
				s.extend(delays, cents, from, target)
			}
		}
		return
	}
	s.cheapest = min(s.cheapest, cents)
}

// extend tries every path from a relay in the tree to a target outside it, and goes on with grow.
func (s *treeSearch) extend(delays map[*Relay]time.Duration, cents int, from, target *Relay) {
	for _, to := range s.j.m.relays {
		if _, reached := delays[to]; reached || !to.up() {
			continue
		}
		l := s.j.between(from, to)
		delay, total := delays[from]+l.delay, cents+s.j.cents(from, to)
		if len(l.faults) > 0 || !s.inTime(to, delay) || total >= s.cheapest {
			continue
		}
		delays[to] = delay
		if to == target {
			s.grow(delays, total)
		} else {
			s.extend(delays, total, to, target)
		}
		delete(delays, to)
	}
}

func (s *treeSearch) inTime(r *Relay, delay time.Duration) bool {
	return r == s.source || !s.j.settings.Has("budget") || delay <= s.j.between(s.source, r).delay+s.j.budget()
}

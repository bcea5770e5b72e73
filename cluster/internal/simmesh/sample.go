package simmesh

import (
	"cmp"
	"slices"
	"strings"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/moq"
)

// loopTimeout is how long relays may pull from each other in a circle. Those that switch at the same moment cannot
// know of the loop until their announcements have gone round it.
const loopTimeout = time.Second

// sample runs the checks that hold at all times.
func (j *judge) sample() {
	synctest.Wait()
	now := j.now()
	j.sampleLists()
	for _, l := range j.links {
		l.healthySince = min(l.healthySince, now)
		if !l.clean(now) || !l.connected() {
			l.healthySince = never
		}
	}
	for _, p := range j.publishers {
		p.updateHealth(now)
		j.inspectFetches(p)
	}
	for _, v := range j.viewers {
		v.updateHealth(now)
	}
	for _, d := range j.inbox.take() {
		j.checkDelivery(d)
	}
	j.checkLoops(j.sampleRoutes())
	j.sampleLoad()
	j.updateReach()
	j.checkViewers()
}

// sampleRoutes notes changes of routes, and returns the loops. A loop over a faulty link does not count, since the
// announcements that would end it may not arrive.
func (j *judge) sampleRoutes() (loops []string) {
	for _, path := range j.paths {
		next := map[string]string{}
		for _, r := range j.aliveRelays() {
			var used []string
			all := r.origin.Explain(path)
			j.noteFarEnds(r, all)
			for _, c := range all {
				if c.State != route.Serving && c.State != route.Second {
					continue
				}
				used = append(used, j.describe(c))
				if c.State == route.Serving {
					j.serving[r.name+" "+path] = c.Hops
				}
				from := j.relayOf(c.Link.ID)
				l := j.between(r, from)
				if c.State == route.Serving && l != nil && j.leadsTo(r, c, from) && !contradicted(c, all) &&
					l.healthySince != never {
					next[r.name] = from.name
				}
			}
			key, routes := r.name+" "+path, strings.Join(used, " + ")
			if j.verdict.Routes[key] != routes {
				j.verdict.Routes[key], j.lastMove = routes, j.now()
				j.trace("%s: %s", key, cmp.Or(routes, "no route"))
			}
		}
		for _, c := range cycles(next) {
			loops = append(loops, path+" "+c)
		}
	}
	return loops
}

// sessionID identifies a session by the process that holds it.
type sessionID struct {
	origin *moq.Origin
	peer   route.Peer
}

// leadsTo reports whether a route of r leads to the process that now runs at from. A session with a crashed one
// lasts until its idle timeout, and is a dead end rather than part of a loop.
func (j *judge) leadsTo(r *Relay, c route.Candidate, from *Relay) bool {
	return c.Link.ID == from.id && j.farEnds[sessionID{r.origin, c.Peer}] == from.origin
}

// noteFarEnds remembers which process each session of r led to when it first had a route.
func (j *judge) noteFarEnds(r *Relay, routes []route.Candidate) {
	for _, c := range routes {
		id := sessionID{r.origin, c.Peer}
		if from := j.relayOf(c.Link.ID); from != nil && j.farEnds[id] == nil {
			j.farEnds[id] = from.origin
		}
	}
}

// contradicted reports whether the neighbour announces another cost on a later session. The earlier one is then a dead
// end, too: the neighbour has closed it, and that packet was lost.
func contradicted(c route.Candidate, all []route.Candidate) bool {
	return slices.ContainsFunc(all, func(o route.Candidate) bool {
		return o.Link.ID == c.Link.ID && o.Peer > c.Peer && o.ReceivedCold != c.ReceivedCold
	})
}

// cycles returns the cycles among next hops, as "a<b<c", each starting at its first name in the alphabet.
func cycles(next map[string]string) (found []string) {
	for start, at := range next {
		walk := []string{start}
		for ; at > start && len(walk) <= len(next); at = next[at] {
			walk = append(walk, at)
		}
		if at == start {
			found = append(found, strings.Join(walk, "<"))
		}
	}
	slices.Sort(found)
	return found
}

func (j *judge) checkLoops(loops []string) {
	before := j.loops
	j.loops = map[string]time.Duration{}
	for _, loop := range loops {
		since, known := before[loop]
		if !known {
			since = j.now()
			j.trace("loop: %s", loop)
		}
		j.loops[loop] = since
		if j.now()-since >= j.settings.Duration("loop", loopTimeout) {
			j.fail(Loop, "%s since %s", loop, seconds(since))
		}
	}
}

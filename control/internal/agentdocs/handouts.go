package agentdocs

import (
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
)

// An agent that cannot write a document does not report its revision. It gets each revision handoutTries times, because
// replies may be lost, and then once every handoutPeriod.
const (
	handoutTries  = 3
	handoutPeriod = time.Minute
)

// twoAgents is the warning to both.
const twoAgents = "another agent reports as the same node: one of them has the wrong id in its settings"

// Handouts remembers which documents each agent was sent. The number of agents is bounded by the fleet file.
type Handouts struct {
	mu    sync.Mutex
	nodes map[string]*handout
}

type handout struct {
	instance      string    // of the agent process
	has           Written   // what it reports to have
	since         time.Time // when it first reported that
	before        string    // the instance before this one
	overlap       time.Time // when both were last seen at the same time
	scope, routes given
}

type given struct {
	rev   uint64
	times int
	at    time.Time // last time
}

// Reported returns the revisions that an agent has. read is when the store was last read.
func (h *Handouts) Reported(b heartbeat.Beat, read time.Time) Written {
	h.mu.Lock()
	defer h.mu.Unlock()
	has := Written{scope: b.ScopeRev, routes: b.RoutesRev}
	n := h.nodes[b.Node]
	has.settled = n != nil && n.instance == b.Instance && n.has == has && n.since.Before(read)
	return has
}

// limit removes documents from a reply that the agent was sent often enough. Two agents that report as one node are
// warned.
func (h *Handouts) limit(now time.Time, b heartbeat.Beat, r *heartbeat.Reply) {
	h.mu.Lock()
	defer h.mu.Unlock()
	n := h.nodes[b.Node]
	if n == nil || n.instance != b.Instance {
		if h.nodes == nil {
			h.nodes = make(map[string]*handout)
		}
		next := &handout{instance: b.Instance}
		if n != nil {
			next.before, next.overlap = n.instance, n.overlap
			if b.Instance != "" && n.before == b.Instance {
				next.overlap = now
			}
		}
		n = next
		h.nodes[b.Node] = n
	}
	if has := (Written{scope: b.ScopeRev, routes: b.RoutesRev}); n.has != has || n.since.IsZero() {
		n.has, n.since = has, now
	}
	if now.Sub(n.overlap) < handoutPeriod {
		r.Warning = twoAgents
	}
	r.Scope, r.Routes = n.scope.limit(now, r.Scope), n.routes.limit(now, r.Routes)
}

func (g *given) limit(now time.Time, d *heartbeat.Document) *heartbeat.Document {
	switch {
	case d == nil:
		return nil
	case d.Rev != g.rev:
		*g = given{rev: d.Rev}
	case g.times >= handoutTries && now.Sub(g.at) < handoutPeriod:
		return nil
	}
	g.times++
	g.at = now
	return d
}

// Fill adds the documents that an agent lacks to a reply, or the warning that they come from another store.
func (h *Handouts) Fill(now time.Time, t *Snapshot, b heartbeat.Beat, has Written, upstream string, r *heartbeat.Reply) {
	r.Scope, r.Routes = t.scopeFor(has), t.routesFor(has, upstream)
	if t.Foreign(has) {
		r.Warning = warnForeign
	}
	if replySize(r) > heartbeat.MaxReply { // keys and accounts come first; the routes follow with a later reply
		r.Routes = nil
	}
	h.limit(now, b, r)
}

// replySize returns an upper bound for the length of a reply.
func replySize(r *heartbeat.Reply) int {
	size := 64 << 10 // the small fields
	for _, id := range r.Close {
		size += jsonLen(id) + 1
	}
	for _, d := range []*heartbeat.Document{r.Scope, r.Routes} {
		if d != nil {
			size += len(d.Content)
		}
	}
	return size
}

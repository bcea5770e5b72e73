package sessions

import (
	"strings"
	"sync"

	"github.com/moqmesh/moqmesh/internal/gate"
	"github.com/moqmesh/moqmesh/internal/rights"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/relay/auth"
)

// RightsChanged is the reason for closing a session that has lost some of its rights. A new session gets the rest.
const RightsChanged = "rights changed"

// A session remembers paths of maxUsedBytes in all, each counted with usedOverhead. One that has used more is closed whenever
// the boundaries of its account's streams move.
const maxUsedBytes, usedOverhead = 32 << 10, 48

// use is a path that a session was allowed to see or read, or has announced.
type use struct {
	path    string // relative to the session's root
	publish bool
}

func (u use) allowedBy(g *auth.Grant) bool {
	if u.publish {
		return g.MayPublish(u.path)
	}
	return g.MaySubscribe(u.path)
}

// usedPaths remembers the decisions that a session relies on, so that a new boundary closes only the sessions that it affects.
type usedPaths struct {
	mu      sync.Mutex // guards what follows; held while deciding, so that review misses no decision by an older scope file
	allowed map[use]bool
	bytes   int
	moved   gate.Gate
}

// Confine makes the access of a session follow its current token, and the boundaries of that token's stream.
func (s *Session) Confine(a *session.Access) {
	a.Publish = func(path string) bool { return s.decide(use{path, true}) }
	a.Subscribe = func(path string) bool { return s.decide(use{path, false}) }
	a.Widened = s.used.next
}

func (s *Session) decide(u use) bool {
	if g := &s.Status().Grant; g.Stream == "" { // no boundary applies, also after a renewal
		return u.allowedBy(g)
	}
	p := &s.used
	p.mu.Lock()
	defer p.mu.Unlock()
	allowed := u.allowedBy(&s.Status().Grant)
	// An announcement that was ignored counts too: the publisher repeats it only in a new session.
	if _, known := p.allowed[u]; !known && (allowed || u.publish) && p.bytes <= maxUsedBytes {
		if p.allowed == nil {
			p.allowed = make(map[use]bool)
		}
		u.path = strings.Clone(u.path)
		p.allowed[u] = allowed
		p.bytes += len(u.path) + usedOverhead
	}
	return allowed
}

func (p *usedPaths) next() <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.moved.Next()
}

// review reports whether all decisions still hold, and has the session look for broadcasts that it may see now.
func (p *usedPaths) review(g *auth.Grant) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.moved.Open()
	for u, allowed := range p.allowed {
		if u.allowedBy(g) != allowed {
			return false
		}
	}
	return p.bytes <= maxUsedBytes
}

// adopt makes the decisions anew under the grant of a new token, and has the session look at its broadcasts again. The
// session itself ends the requests that the token does not cover.
func (p *usedPaths) adopt(g *auth.Grant) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.moved.Open()
	for u := range p.allowed {
		if allowed := u.allowedBy(g); allowed || u.publish {
			p.allowed[u] = allowed
		} else {
			delete(p.allowed, u)
		}
	}
}

// wake has the session look for broadcasts that it may see now.
func (p *usedPaths) wake() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.moved.Open()
}

// ApplyChanges ends the sessions and responses that use a path which a new scope file has taken from them, and tells the others
// of what they have gained.
func (t *Table) ApplyChanges(changes *rights.Changes) {
	t.responses.end(func(g auth.Grant) bool { return g.Stream != "" && !g.MaySubscribe("") })
	for _, s := range t.List() {
		st := s.Status()
		if st.Engine == nil || st.Grant.Stream == "" {
			continue
		}
		switch effect := changes.For(st.Grant.Credential()); {
		case effect == rights.Widened:
			s.used.wake()
		case effect == rights.Moved && !s.used.review(&st.Grant):
			s.Log.Info("the token no longer reaches a name that is in use, closing session")
			st.Engine.Close(session.CodeNoError, RightsChanged)
		}
	}
}

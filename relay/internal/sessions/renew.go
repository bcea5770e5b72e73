package sessions

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/admission"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/renewal"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/relay/auth"
)

// Renewed is the result that is counted when a token replaces that of its session.
const Renewed = "renewed"

// Renewals counts the new tokens that open sessions present, by result: [Renewed], or the code of the refusal.
type Renewals struct {
	byResult map[string]*atomic.Uint64
}

func newRenewals() *Renewals {
	r := &Renewals{byResult: make(map[string]*atomic.Uint64)}
	for _, result := range append(auth.Codes(), Renewed, refusedOther,
		renewal.CodeMismatch, renewal.CodeNarrower, renewal.CodeNoSessionToken, renewal.CodeTooOften, renewal.CodeUnsupported) {
		r.byResult[result] = new(atomic.Uint64)
	}
	return r
}

// Add counts a result. Unknown ones, which a program's own Authorize can return, count as "other".
func (r *Renewals) Add(result string) {
	c := r.byResult[result]
	if c == nil {
		c = r.byResult[refusedOther]
	}
	c.Add(1)
}

// Each calls f for every result.
func (r *Renewals) Each(f func(result string, n uint64)) {
	for result, n := range r.byResult {
		f(result, n.Load())
	}
}

// CheckSuccessor returns an error unless a grant can replace the session's. Admission, the meter and the routing table have
// classified the session by its first grant, so all that they looked at has to stay the same.
func (st *Status) CheckSuccessor(g auth.Grant) error {
	old := st.Grant
	gainsPublishing := len(old.Publish) == 0 && len(g.Publish) > 0 && st.Role != lite.RoleSubscriber
	gainsReading := len(old.Subscribe) == 0 && len(g.Subscribe) > 0 && st.Role != lite.RolePublisher
	switch {
	case g.Scope != old.Scope, g.Root != old.Root:
		return fmt.Errorf("account %q at %q, not %q at %q", g.Scope, g.Root, old.Scope, old.Root)
	case g.Stream != old.Stream, tokenid.Stream(g.TokenID) != tokenid.Stream(old.TokenID):
		return fmt.Errorf("a token for another stream than %q", old.Stream)
	case g.Holder != old.Holder:
		return fmt.Errorf("holder %q, not %q", g.Holder, old.Holder)
	case g.Public != old.Public, kindOf(g, st.Role) != kindOf(old, st.Role), gainsPublishing, gainsReading:
		return fmt.Errorf("a token for another role than %s", st.Kind)
	case g.Peer && (!covers(g, old) || !covers(old, g)):
		return fmt.Errorf("other rights than the peer %q has", old.Subject)
	}
	return nil
}

func covers(a, b auth.Grant) bool {
	return a.Publish.Covers(b.Publish) && a.Subscribe.Covers(b.Subscribe)
}

// Regrant replaces the grant of a seated session. Kicks, seats and the meter read the token's id from the session's status,
// so they follow. The session keeps its one record, and each byte is counted once.
func (s *Session) Regrant(g auth.Grant) {
	before := s.change(func(st *Status) {
		tier := st.Grant.Tier // MoveTo changes it together with the counters
		st.Grant = g
		st.Grant.Tier = tier
	})
	if g.Tier != before.Grant.Tier {
		s.MoveTo(g.Tier)
	}
	s.used.adopt(&g)
	s.table.aliases.set(s, viewerOf(g, s.Request.Remote.Addr()))
}

// alias says that the viewer with a name has its place under another.
type alias struct {
	name  string
	place admission.Viewer
}

// aliases lets a viewer who is known only by a token's id keep its place under the id of a later token. It has at most one
// entry for each session that is open, or whose place is still kept.
type aliases struct {
	mu     sync.Mutex // guards byName, and the alias of each session
	byName map[string]*alias
}

// resolve returns the viewer whose place v may take.
func (a *aliases) resolve(v admission.Viewer) admission.Viewer {
	a.mu.Lock()
	defer a.mu.Unlock()
	if known := a.byName[v.Name]; known != nil {
		return known.place
	}
	return v
}

// set gives the place of a session the name that its current token has.
func (a *aliases) set(s *Session, current admission.Viewer) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.removeLocked(s.alias)
	s.alias = nil
	if !current.Renews || current == s.viewer {
		return
	}
	if a.byName == nil {
		a.byName = make(map[string]*alias)
	}
	s.alias = &alias{current.Name, s.viewer}
	a.byName[current.Name] = s.alias
}

// retire removes the alias of a session that has ended, once its place is no longer kept.
func (a *aliases) retire(s *Session) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if last := s.alias; last != nil {
		time.AfterFunc(admission.Return, func() {
			a.mu.Lock()
			defer a.mu.Unlock()
			a.removeLocked(last)
		})
	}
}

func (a *aliases) removeLocked(old *alias) {
	if old != nil && a.byName[old.name] == old {
		delete(a.byName, old.name)
	}
}

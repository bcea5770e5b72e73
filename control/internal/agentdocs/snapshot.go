package agentdocs

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/store"
	"github.com/moqmesh/moqmesh/relay/coordfile"
	"github.com/moqmesh/moqmesh/token"
)

// Limits that make everything fit into one reply to a heartbeat. Beyond them, a warning is logged and the accounts with
// the most entries lose some: closed tokens that expire soon, which agents close anyway, and routes, which only matter
// for streams that nobody has announced.
const (
	maxClosed     = 60_000
	maxRouteBytes = 3 << 20
)

// Snapshot holds the documents for agents, made from one state of the store. It is immutable.
type Snapshot struct {
	store.Shared
	file  *token.ScopeFile // with private keys, in the order of Keys, and suspended accounts, which relays are not told
	scope *heartbeat.Document

	Streams   []store.Route // including those left out of Routes
	truncated bool          // Closed, Routes or protected did not fit
	Protected []string      // paths of the broadcasts that relays pull over two routes
	routes    sync.Map      // upstream -> *heartbeat.Document, created on first use
}

// maxUpstream estimates the length of a relay's URL, in bytes.
const maxUpstream = 80

// newSnapshot creates the documents for agents.
func newSnapshot(v store.Shared) (*Snapshot, error) {
	slices.SortStableFunc(v.Closed, func(a, b store.Closed) int { return b.Expires.Compare(a.Expires) })
	v.Closed = roundRobin(v.Closed, func(c store.Closed) string { return c.Scope })
	v.Routes = roundRobin(v.Routes, func(r store.Route) string { return r.Scope })
	t := &Snapshot{Shared: v, Streams: v.Routes, file: &token.ScopeFile{Rev: v.Revisions.Scope, Scopes: make(map[string]token.Account, len(v.Scopes))}}
	for _, k := range v.Keys {
		key, err := token.ParseKey([]byte(k.JWK))
		if err != nil {
			return nil, fmt.Errorf("signing key %s: %w", k.ID, err)
		}
		t.file.Keys = append(t.file.Keys, key)
	}
	for _, scope := range slices.Concat(v.Scopes, v.Suspended) {
		t.file.Scopes[scope] = token.Account{Closed: make(map[string]int64)}
	}
	for _, c := range v.Closed[:min(len(v.Closed), maxClosed)] {
		if account, ok := t.file.Scopes[c.Scope]; ok {
			account.Closed[c.ID] = c.Expires.Unix() + 1 // the file has whole seconds
		}
	}
	active := *t.file
	active.Scopes = maps.Clone(active.Scopes)
	for _, scope := range v.Suspended {
		delete(active.Scopes, scope)
	}
	content, err := active.Encode()
	if err != nil {
		return nil, err
	}
	t.scope = &heartbeat.Document{Rev: v.Revisions.Scope, Content: content}
	size := 0
	for i, r := range v.Routes {
		if size += len(r.Scope) + 2*len(r.Namespace) + maxUpstream; size > maxRouteBytes {
			t.Routes = v.Routes[:i]
			break
		}
	}
	var all bool
	t.Protected, all = protectedPaths(v.Routes)
	t.truncated = !all || len(v.Closed) > maxClosed || len(t.Routes) < len(v.Routes)
	return t, nil
}

// roundRobin orders entries so that each account's first comes before any account's second: no account can crowd out
// others.
func roundRobin[T any](all []T, scopeOf func(T) string) []T {
	var turns [][]T
	had := make(map[string]int)
	for _, v := range all {
		scope := scopeOf(v)
		if had[scope] == len(turns) {
			turns = append(turns, nil)
		}
		turns[had[scope]] = append(turns[had[scope]], v)
		had[scope]++
	}
	return slices.Concat(turns...)
}

// Written are the revisions of the documents that an agent has written.
type Written struct {
	scope, routes uint64 // 0 = none
	// settled: the store was read after the agent first reported these revisions. If they are newer than the store's,
	// they come from another store or from before a restore, and not from another instance that has just made a change.
	settled bool
}

// behind reports whether an agent with revision has needs the newest one.
func (h Written) behind(has, newest uint64) bool { return has < newest || has > newest && h.settled }

// scopeFor returns the scope file for an agent; nil = it needs none, or this is not the store that its accounts come
// from.
func (t *Snapshot) scopeFor(has Written) *heartbeat.Document {
	if t == nil || !has.behind(has.scope, t.scope.Rev) || t.Foreign(has) {
		return nil
	}
	return t.scope
}

// Issued returns the scope file revision that an agent is to write; 0 = none.
func (t *Snapshot) Issued(has Written) uint64 {
	if d := t.scopeFor(has); d != nil {
		return d.Rev
	}
	return 0
}

// warnForeign is the warning to an agent whose accounts come from another store.
const warnForeign = "the API's store knows no accounts, so the relay keeps those that it was told of before: restore the store from a backup"

// Foreign reports whether an agent has a scope file while the store is empty. It is then the wrong store, or a new one
// after a loss, and its scope file would end every session of the relay.
func (t *Snapshot) Foreign(has Written) bool {
	return t.Empty() && has.scope != 0 && has.behind(has.scope, t.scope.Rev)
}

func (t *Snapshot) Empty() bool { return t != nil && len(t.Scopes)+len(t.Suspended)+len(t.Closed) == 0 }

// routesFor returns the routes for the coordinator file of a relay that pulls from upstream; "" = from nobody. The last
// bits of the revision identify the upstream, which comes from the fleet file and not from the store.
func (t *Snapshot) routesFor(has Written, upstream string) *heartbeat.Document {
	const bits = 10
	if t == nil {
		return nil
	}
	rev := t.Revisions.Routes<<bits | uint64(crc32.ChecksumIEEE([]byte(upstream)))>>(32-bits)
	if has.routes == rev || has.routes>>bits != t.Revisions.Routes && !has.behind(has.routes>>bits, t.Revisions.Routes) {
		return nil
	}
	if d, ok := t.routes.Load(upstream); ok {
		return d.(*heartbeat.Document)
	}
	d := &heartbeat.Document{Rev: rev, Content: t.routesVia(upstream)}
	t.routes.Store(upstream, d)
	return d
}

func (t *Snapshot) routesVia(upstream string) json.RawMessage {
	routes := coordfile.Routes{Namespaces: make(map[string]map[string]string)}
	for _, r := range t.Routes {
		if upstream == "" {
			break
		}
		if routes.Namespaces[r.Scope] == nil {
			routes.Namespaces[r.Scope] = make(map[string]string)
		}
		routes.Namespaces[r.Scope][r.Namespace] = upstream
	}
	content, err := json.Marshal(routes)
	if err != nil { // these are maps of strings
		panic(err)
	}
	return content
}

// StreamOf finds the stream that a viewer's token is for.
func (t *Snapshot) StreamOf(scope string, watches token.Patterns) (store.Route, bool) {
	i := slices.IndexFunc(t.Streams, func(r store.Route) bool {
		if r.Scope != scope {
			return false
		}
		below, err := token.Below(r.Namespace)
		return err == nil && slices.Equal(watches, token.Patterns{below})
	})
	if i < 0 {
		return store.Route{}, false
	}
	return t.Streams[i], true
}

// Namespaces returns the broadcast names of all streams, by stream id.
func (t *Snapshot) Namespaces() map[string]string {
	names := make(map[string]string)
	if t != nil {
		for _, r := range t.Streams {
			names[r.Stream] = r.Namespace
		}
	}
	return names
}

// IsSuspended reports whether an account is suspended.
func (t *Snapshot) IsSuspended(scope string) bool {
	_, suspended := slices.BinarySearch(t.Suspended, scope)
	return suspended
}

// Verify checks a token the way a relay does, and returns its claims and its account.
func (t *Snapshot) Verify(now time.Time, jwt string) (token.Claims, string, error) {
	return t.file.Verify(now, jwt)
}

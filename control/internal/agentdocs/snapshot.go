package agentdocs

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/token"
)

// maxClosed limits the closed tokens in the scope file. Beyond it, a warning is logged, and for the accounts with the most one fact
// for each stream stands in for those that expire first. That also closes valid tokens of the same age, until they are renewed.
const maxClosed = 60_000

// Snapshot holds the documents for agents, made from one state of the store. It is immutable.
type Snapshot struct {
	store.Shared
	*accountDocs
	*streamDocs

	limits func() (map[string]apitypes.Retention, uint32)
}

// accountDocs are made for each revision of the scopes.
type accountDocs struct {
	file          *token.ScopeFile // with private keys, in the order of Keys, and suspended accounts, which relays are not told
	scope         *heartbeat.Document
	members       map[string]*store.Member // by the hash of their key
	allClosed     bool                     // no closed token was left out
	allRecordings bool                     // no public recording was left out, no fact about a stream, nor any stream that is rewound at members
}

// truncated reports whether something did not fit into the documents.
func (t *Snapshot) truncated() bool {
	return !t.allClosed || !t.allRecordings || !t.allStreams() || !t.boundaries().complete
}

// newSnapshot creates the documents for agents, except those of before that have not changed; before may be nil. The
// scope file names up to closedShare closed tokens of each account, in the order of [store.Store.SharedSince].
func newSnapshot(v store.Shared, before *Snapshot, closedShare int) (t *Snapshot, err error) {
	t = &Snapshot{Shared: v}
	t.limits = sync.OnceValues(t.recordingLimits)
	if before != nil && before.Revisions.Routes == v.Revisions.Routes {
		t.streamDocs = before.streamDocs
	} else {
		t.streamDocs = newStreamDocs(v)
	}
	if before != nil && before.Revisions.Scope == v.Revisions.Scope {
		t.accountDocs = before.accountDocs
	} else if t.accountDocs, err = newAccountDocs(v, t.streamDocs, closedShare); err != nil {
		return nil, err
	}
	return t, nil
}

func newAccountDocs(v store.Shared, streams *streamDocs, closedShare int) (*accountDocs, error) {
	file := &token.ScopeFile{Rev: v.Revisions.Scope, Scopes: make(map[string]token.Account, len(v.Scopes)), Restored: restoreOf(time.Now(), v.Restored, streams)}
	for _, k := range v.Keys {
		key, err := token.ParseKey([]byte(k.JWK))
		if err != nil {
			return nil, fmt.Errorf("signing key %s: %w", k.ID, err)
		}
		file.Keys = append(file.Keys, key)
	}
	recordings, allRecordings := publicRecordings(v.Restrictions)
	replays, allReplays := memberReplays(v.MemberReplays)
	closed, allClosed := fittingClosed(v.Closed, streams, closedShare)
	facts, allFacts := streamFacts(v, streams, closed, allClosed)
	for _, scope := range slices.Concat(v.Scopes, v.Suspended) {
		account := streams.boundaries().accounts[scope]
		account.MaxBroadcasts, account.MaxPublishBPS = v.Sending[scope].Broadcasts, v.Sending[scope].BPS
		account.PublicRecordings, account.MemberReplays = recordings[scope], replays[scope]
		account.OneViewer, account.Streams = v.OneViewerSeats[scope], facts[scope]
		account.Closed = make(map[string]int64)
		file.Scopes[scope] = account
	}
	for _, c := range closed {
		if account, ok := file.Scopes[c.Scope]; ok {
			account.Closed[c.ID] = c.Expires.Unix() + 1 // the file has whole seconds
		}
	}
	file.ClosedKept = closedKept(v.Closed)
	active := *file
	active.Scopes = maps.Clone(active.Scopes)
	for _, scope := range v.Suspended {
		delete(active.Scopes, scope)
	}
	var err error
	if active.Members, err = memberKeys(v.Members); err != nil {
		return nil, err
	}
	if v.Unconfirmed {
		active = token.ScopeFile{Rev: file.Rev}
	}
	content, err := active.Encode()
	if err != nil {
		return nil, err
	}
	return &accountDocs{file, &heartbeat.Document{Rev: v.Revisions.Scope, Content: content}, membersByHash(v.Members), allClosed, allRecordings && allReplays && allFacts}, nil
}

// closedKept returns [token.ScopeFile.ClosedKept]. Only operators add to it, so it needs no fair shares.
func closedKept(closed []store.Closed) map[string]int64 {
	kept := make(map[string]int64)
	for _, c := range closed {
		if tokenid.IsKept(c.ID) {
			kept[c.ID] = c.Expires.Unix() + 1
		}
	}
	return kept
}

// fittingClosed returns the closed tokens that the scope file names; all = none was left out.
func fittingClosed(closed []store.Closed, streams *streamDocs, share int) (named []store.Closed, all bool) {
	fitting := func(some []store.Closed) []store.Closed {
		return fairShare(some, cmp.Or(share, maxClosed), maxClosed, func(c store.Closed) string { return c.Scope }, func(store.Closed) int { return 1 })
	}
	if named = fitting(closed); len(named) == len(closed) {
		return named, true
	}
	// Anonymous viewers go last, since each who leaves a limited stream is closed and can take another token anyway.
	var withdrawn, anonymous []store.Closed
	for _, c := range closeDeleted(closed, streams.namespaces()) {
		if c.Issued.IsZero() && !strings.HasSuffix(c.ID, ".") {
			anonymous = append(anonymous, c)
		} else {
			withdrawn = append(withdrawn, c)
		}
	}
	return fitting(append(withdrawn, anonymous...)), false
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

// scopeFor returns the scope file for an agent; nil = it needs none, or keeps its own: this is not the store that its accounts come
// from, or the store is unconfirmed, and so knows less than the one that wrote the agent's file.
func (t *Snapshot) scopeFor(has Written) *heartbeat.Document {
	if t == nil || !has.behind(has.scope, t.scope.Rev) || t.Foreign(has) || t.Unconfirmed && has.scope != 0 {
		return nil
	}
	return t.scope
}

// ScopeFile returns the scope file for an agent that sends no heartbeats, and has the revision rev. If that is the newest, the
// document has no content. It is nil if the agent is to keep its own.
func (t *Snapshot) ScopeFile(rev uint64) *heartbeat.Document {
	if t != nil && t.scope.Rev == rev {
		return &heartbeat.Document{Rev: rev}
	}
	return t.scopeFor(Written{scope: rev, settled: true})
}

// ScopeFileContent returns the newest scope file, which must not be changed.
func (t *Snapshot) ScopeFileContent() []byte { return t.scope.Content }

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

func (t *Snapshot) Empty() bool {
	return t != nil && len(t.Scopes)+len(t.Suspended)+len(t.Closed)+len(t.Deleted)+len(t.Members) == 0
}

// StreamOf finds the stream that a token with some patterns is for.
func (t *Snapshot) StreamOf(scope string, patterns token.Patterns) (store.Route, bool) {
	i := slices.IndexFunc(t.streams(), func(r store.Route) bool {
		if r.Scope != scope {
			return false
		}
		below, err := token.Below(r.Namespace)
		return err == nil && slices.Contains(patterns, below) // another pattern may cover its recordings
	})
	if i < 0 {
		return store.Route{}, false
	}
	return t.streams()[i], true
}

// IsSuspended reports whether an account is suspended.
func (t *Snapshot) IsSuspended(scope string) bool {
	_, suspended := slices.BinarySearch(t.Suspended, scope)
	return suspended
}

// IsDeleted reports whether an account is known to be deleted. t may be nil.
func (t *Snapshot) IsDeleted(scope string) (deleted bool) {
	if t != nil {
		_, deleted = t.Deleted[scope]
	}
	return deleted
}

// Verify checks a token the way a relay does, and returns its claims and its account.
func (t *Snapshot) Verify(now time.Time, jwt string) (token.Claims, string, error) {
	return t.file.Verify(now, jwt)
}

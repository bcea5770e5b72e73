package agentdocs

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/ownership"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/rights"
	"github.com/moqmesh/moqmesh/token"
)

// maxBoundaryBytes limits the names of nested streams and handovers in the scope file, in bytes of JSON. Beyond it, the tokens of
// the accounts with the most reach less, never more.
const maxBoundaryBytes = 2 << 20

// boundaries say where the tokens of streams end.
type boundaries struct {
	accounts map[string]token.Account // without closed tokens
	nested   map[string]string        // paths of the streams that lie below another, by id
	complete bool                     // all fit into the scope file
}

// byName indexes handovers by scope and name.
func byName(handovers []ownership.Handover) map[[2]string]ownership.Handover {
	index := make(map[[2]string]ownership.Handover, len(handovers))
	for _, h := range handovers {
		index[[2]string{h.Scope, h.Namespace}] = h
	}
	return index
}

func newBoundaries(streams []store.Route, handovers map[[2]string]ownership.Handover) boundaries {
	b := boundaries{accounts: make(map[string]token.Account), nested: make(map[string]string)}
	exists := make(map[[2]string]bool, len(streams))
	for _, r := range streams {
		exists[[2]string{r.Scope, r.Namespace}] = true
	}
	for _, r := range streams {
		a, nested := b.accounts[r.Scope], liesBelow(exists, r.Scope, r.Namespace)
		if nested {
			b.nested[r.Stream] = r.Scope + "/" + r.Namespace
		}
		if nested || liesBelow(handovers, r.Scope, r.Namespace) { // the handover of a deleted stream ends here too
			a.Nested = append(a.Nested, r.Namespace)
			b.accounts[r.Scope] = a
		}
	}
	for _, h := range handovers {
		a, taken, nested := b.accounts[h.Scope], exists[[2]string{h.Scope, h.Namespace}], liesBelow(exists, h.Scope, h.Namespace)
		if h.Pending && nested && !taken {
			a.Nested = append(a.Nested, h.Namespace)
		}
		if taken || nested { // else no token reaches it
			a.Held = append(a.Held, h.Namespace)
		}
		if a.Handovers == nil {
			a.Handovers = make(map[string]int64)
		}
		a.Handovers[h.Namespace] = h.At.Add(ownership.Settle).UnixMilli()
		b.accounts[h.Scope] = a
	}
	b.fit()
	return b
}

// liesBelow reports whether a set of scopes and names has a parent of a name.
func liesBelow[V any](set map[[2]string]V, scope, name string) bool {
	for at := range rights.Upward(name) {
		if _, ok := set[[2]string{scope, at}]; ok && at != name {
			return true
		}
	}
	return false
}

// fit sorts the names, and replaces those of the largest accounts if there are too many.
func (b *boundaries) fit() {
	fitting := fairShare(slices.Sorted(maps.Keys(b.accounts)), maxBoundaryBytes, maxBoundaryBytes, func(scope string) string { return scope }, func(scope string) int {
		size := len(`"nested":[],"held":[],"handovers":{},`)
		for _, name := range slices.Concat(b.accounts[scope].Nested, b.accounts[scope].Held) {
			size += jsonLen(name) + 1
		}
		for name := range b.accounts[scope].Handovers {
			size += jsonLen(name) + len(":1800000000000,")
		}
		return size
	})
	b.complete = len(fitting) == len(b.accounts)
	slices.Sort(fitting)
	for scope, a := range b.accounts {
		slices.Sort(a.Nested)
		slices.Sort(a.Held)
		if _, fits := slices.BinarySearch(fitting, scope); !fits {
			b.accounts[scope] = withoutNames(a)
		}
	}
}

// withoutNames returns boundaries that are at least as strict as those of a, and list no names.
func withoutNames(a token.Account) token.Account {
	short := token.Account{Exact: true, Held: make([]string, min(len(a.Held), 1))}
	if len(a.Handovers) > 0 {
		short.Handovers = map[string]int64{"": slices.Max(slices.Collect(maps.Values(a.Handovers)))}
	}
	return short
}

// PredecessorRev returns the revision of the scope file that closed the tokens of the deleted streams whose names a new stream is
// taking over; 0 = there are none.
func (t *Snapshot) PredecessorRev(scope, name string) (rev uint64) {
	if t == nil {
		return 0
	}
	created := t.handovers[[2]string{scope, name}].Rev // 0 = long ago
	for at := range rights.Upward(name) {
		if closed := t.handovers[[2]string{scope, at}].ClosedRev; closed <= created {
			rev = max(rev, closed)
		}
	}
	return rev
}

// Nested returns the paths of the streams that lie below another, by their ids. The map must not be changed.
func (t *Snapshot) Nested() map[string]string {
	if t == nil {
		return nil
	}
	return t.boundaries().nested
}

// closeDeleted puts one entry first for each deleted stream, which stands for all its tokens. A token that is left out of the
// scope file would otherwise open the next stream of that name. closed has those that expire last first.
func closeDeleted(closed []store.Closed, streams map[string]string) []store.Closed {
	var whole []store.Closed
	seen := make(map[string]bool)
	for _, c := range closed {
		if id := tokenid.Stream(c.ID); id != "" && streams[id] == "" && !seen[id] {
			seen[id], c.ID = true, c.ID[:strings.IndexByte(c.ID, '.')+1]
			whole = append(whole, c)
		}
	}
	return append(whole, closed...)
}

// maxRestored is how many streams the scope file can name after a restore, in 0.5 MB.
const maxRestored = 25_000

func recentlyRestored(now, restored time.Time) bool {
	age := now.Sub(restored)
	return age >= 0 && age <= rights.MaxLife
}

// tooManyRestored reports whether the scope file should name the streams, and cannot. t may be nil.
func (t *Snapshot) tooManyRestored(now time.Time) bool {
	return t != nil && recentlyRestored(now, t.Restored) && len(t.streams()) > maxRestored
}

// restoreOf names the streams that there are, for as long as tokens from before a restore can be valid; nil = none can, or there
// are too many.
func restoreOf(now, restored time.Time, docs *streamDocs) *token.Restore {
	if !recentlyRestored(now, restored) || len(docs.streams()) > maxRestored {
		return nil
	}
	restore := &token.Restore{At: restored.Unix()}
	for _, r := range docs.streams() {
		restore.Streams = append(restore.Streams, strings.TrimSuffix(tokenid.New(r.Stream, ""), "."))
	}
	slices.Sort(restore.Streams)
	return restore
}

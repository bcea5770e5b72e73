package agentdocs

import (
	"math"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
)

const (
	// silentRelay is how long a relay whose agent has stopped reporting is assumed to run on.
	silentRelay = 10 * time.Minute
	// silentArchive is the same for an outdated archive, which has no name and so cannot say that it was upgraded.
	silentArchive = 30 * time.Second
)

// Enforcers knows how far relays and archives apply the boundaries between streams. The tracker bounds the number of relays.
type Enforcers struct {
	mu         sync.Mutex // guards what follows
	relays     map[string]enforcer
	members    map[string]string // hashes of the keys of relays that have joined, by node
	oldArchive time.Time         // when one last asked for rules without owners
}

type enforcer struct {
	seen       time.Time
	scopeRev   uint64
	boundaries bool
}

// Heard notes a heartbeat that the tracker has accepted.
func (e *Enforcers) Heard(now time.Time, b heartbeat.Beat) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.relays == nil {
		e.relays = make(map[string]enforcer)
	}
	if e.relays[b.Node] = (enforcer{now, b.ScopeRev, b.RelayBoundaries}); !b.RelayOK || b.ScopeRev == 0 { // it takes none of our tokens
		delete(e.relays, b.Node)
	}
}

// HeardMember notes the key with which a relay that has joined reports.
func (e *Enforcers) HeardMember(node, secretHash string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.members == nil {
		e.members = make(map[string]string)
	}
	e.members[node] = secretHash
}

// ForgetRemoved stops waiting for members that were removed: they get neither scope files nor broadcasts any more.
func (e *Enforcers) ForgetRemoved(known *Snapshot) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for node, hash := range e.members {
		if m := known.Member(hash); m == nil || m.Removed {
			delete(e.relays, node)
			delete(e.members, node)
		}
	}
}

// HeardOldArchive notes an archive that does not know owners.
func (e *Enforcers) HeardOldArchive(now time.Time) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.oldArchive = now
}

// Enforcement is the state of all relays and archives.
type Enforcement struct {
	ScopeRev   uint64   // the oldest that a relay has
	OldRelays  []string // nodes that ignore boundaries, or whose agents cannot tell; sorted
	OldArchive bool
}

// Outdated reports whether somebody ignores boundaries.
func (e Enforcement) Outdated() bool { return len(e.OldRelays) > 0 || e.OldArchive }

// State returns what is known now.
func (e *Enforcers) State(now time.Time) Enforcement {
	e.mu.Lock()
	defer e.mu.Unlock()
	state := Enforcement{ScopeRev: math.MaxUint64, OldArchive: now.Sub(e.oldArchive) < silentArchive}
	for node, r := range e.relays {
		if now.Sub(r.seen) >= silentRelay {
			delete(e.relays, node)
			continue
		}
		if state.ScopeRev = min(state.ScopeRev, r.scopeRev); !r.boundaries {
			state.OldRelays = append(state.OldRelays, node)
		}
	}
	slices.Sort(state.OldRelays)
	return state
}

// Behind returns the relays whose scope file is older than a revision, in no order.
func (e *Enforcers) Behind(now time.Time, rev uint64) (nodes []string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for node, r := range e.relays {
		if r.scopeRev < rev && now.Sub(r.seen) < silentRelay {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

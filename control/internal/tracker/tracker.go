package tracker

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/services"
	"github.com/moqmesh/moqmesh/control/live"
	"github.com/moqmesh/moqmesh/control/selection"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/source"
)

// Period is the interval at which missing heartbeats are noticed.
const Period = 250 * time.Millisecond

// Tracker holds the state of the relays and of the sessions on them.
type Tracker struct {
	file       *source.Source[*fleet.File] // nil = no fleet file
	changed    <-chan struct{}             // closed when the file has changed
	merged     atomic.Pointer[fleet.File]
	standalone selection.Offer // what is offered without a fleet file

	mu          sync.Mutex   // guards the following fields
	fleet       *fleet.State // nil = no fleet file
	urls        map[string]string
	live        *live.Sessions
	audiences   audiences
	readers     map[string]readerList // by id of the HLS server
	cordoned    []string
	joined      []fleet.Joined
	raised      []fleet.Alert           // by SetJoined
	clocks      map[string]*fleet.Drift // of agents, without a fleet file
	noEdgeAt    time.Time               // last time at which no edge took viewers, or this instance was cut off; zero = never
	lastTick    time.Time               // last call of Advance; zero = not running
	graceUntil  time.Time               // until then agents may not have reported what happened while this instance was frozen or cut off
	lastBeat    time.Time               // last heartbeat of any agent, or the start
	store       fleet.StoreWatch
	services    services.Alerts
	shortages   map[string]shortageReport // by role and id of the part
	relays      map[string]relayReport    // by id
	hosts       services.Hosts
	trouble     *fleet.StoreTrouble // why the store takes no changes; nil = it does
	unconfirmed time.Time           // see SetUnconfirmed
	foreign     time.Time           // last time an agent had accounts while the store had none; zero = never
	isolated    bool                // this instance is cut off and must not judge relays
}

// Advance runs the timers of the fleet, and returns the alerts that are due. It is to be called every Period.
func (t *Tracker) Advance(now time.Time) (all []fleet.Alert) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.noticeFreezeLocked(now)
	t.lastTick = now
	all, t.raised = t.raised, nil
	if t.fleet != nil && !t.isolated {
		if at := t.fleet.Next(); !at.IsZero() && !now.Before(at) {
			all = append(all, t.fleet.Advance(now)...)
		}
	}
	return all
}

// MarkDelivered records alerts that the operator has received.
func (t *Tracker) MarkDelivered(all []fleet.Alert) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.store.MarkDelivered(all)
	t.services.MarkDelivered(all)
	if t.fleet != nil {
		t.fleet.MarkDelivered(time.Now(), all)
	}
}

// CloseTokens replaces the list of tokens whose sessions must end.
func (t *Tracker) CloseTokens(ids []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.live.Close(ids)
}

// Cordon replaces the list of relays that take no new viewers.
func (t *Tracker) Cordon(nodes []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.fleet == nil {
		return
	}
	now := time.Now()
	for _, node := range nodes {
		if !slices.Contains(t.cordoned, node) {
			_ = t.fleet.Cordon(now, node, true) // an unknown node has left the file
		}
	}
	for _, node := range t.cordoned {
		if !slices.Contains(nodes, node) {
			_ = t.fleet.Cordon(now, node, false)
		}
	}
	t.cordoned = nodes
}

// Ongoing returns the alerts whose state goes on.
func (t *Tracker) Ongoing() []fleet.Alert {
	t.mu.Lock()
	defer t.mu.Unlock()
	all := append(t.store.Ongoing(), t.services.Ongoing()...)
	if t.fleet != nil {
		all = append(all, t.fleet.Ongoing()...)
	}
	return all
}

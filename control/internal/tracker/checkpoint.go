package tracker

import (
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/control/selection"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// Figures returns the measurements of viewers, to be saved.
func (t *Tracker) Figures(now time.Time) []selection.Figure {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.fleet.Figures(now)
}

// RestoreFigures adds measurements that were saved.
func (t *Tracker) RestoreFigures(now time.Time, all []selection.Figure) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.fleet.Restore(now, all)
}

// Publishing returns the accounts that publish at each node.
func (t *Tracker) Publishing() map[string][]string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.fleet.Publishing()
}

// storeSubject is the subject of alerts about the store itself.
var storeSubject = fleet.Alert{Type: fleet.StoreDown}.Subject()

// Memory returns the history of the relays, to be saved.
func (t *Tracker) Memory() fleet.Memory {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.fleet.Memory()
}

// Checkpoint is what an earlier process has saved.
type Checkpoint struct {
	Memory     fleet.Memory
	Alerts     []fleet.Alert       // those delivered, and those that still wait
	Restored   time.Time           // when the store was restored from a backup; zero = never
	Published  time.Time           // when Publishers was saved
	Publishers map[string][]string // accounts by node
}

// Resume continues from a checkpoint. Its alerts and history are ignored if relays have raised alerts since the start.
func (t *Tracker) Resume(now time.Time, c Checkpoint) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.store.Restored(c.Restored)
	t.services.Restored = c.Restored
	t.services.MarkDelivered(c.Alerts)
	raised := t.fleet.Overview(now).Alerts
	if !slices.ContainsFunc(raised, func(a fleet.Alert) bool { return a.Subject() != storeSubject && !a.OfReported() }) {
		t.fleet.Restored(c.Restored)
		t.fleet.Remember(c.Memory, slices.Concat(c.Alerts, raised))
	}
	t.fleet.Resume(now, c.Published, c.Publishers)
}

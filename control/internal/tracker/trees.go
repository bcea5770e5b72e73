package tracker

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/treelist"
	"github.com/moqmesh/moqmesh/internal/treeplan"
)

// Survey is [fleet.State.Survey]. Like the other methods in this file, it needs a fleet file.
func (t *Tracker) Survey(now time.Time) fleet.Survey {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.fleet.Survey(now)
}

// SetPlan is [fleet.State.SetPlan].
func (t *Tracker) SetPlan(p *treeplan.Plan) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.fleet.SetPlan(p)
}

// TreeRelays is [fleet.State.TreeRelays].
func (t *Tracker) TreeRelays(url string) (region string, origins map[string]treelist.TreeRelay) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.fleet.TreeRelays(url)
}

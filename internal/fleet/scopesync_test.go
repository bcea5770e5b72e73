package fleet

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
)

// An upgrade stops the agent for as long as its relay drains, possibly just after it was sent a scope file.
func TestNewAgentHasTimeToWriteTheScopeFile(t *testing.T) {
	const patience = 6 * time.Second
	var sync scopeSync
	began := time.Now()
	for _, step := range []struct {
		after time.Duration
		agent string
		stale bool
	}{{0, "old", false}, {2 * patience, "new", false}, {3 * patience, "new", true}, {4 * patience, "third", true}} {
		sync.take(began.Add(step.after), patience, 2, heartbeat.Beat{Instance: step.agent, ScopeRev: 1})
		if sync.stale != step.stale {
			t.Errorf("after %v, with the agent %q, the file is stale: %t", step.after, step.agent, sync.stale)
		}
	}
}

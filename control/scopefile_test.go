package control

import (
	"fmt"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/control/heartbeat"
)

// An agent that is not in the fleet file gets the scope file once, and never that of an empty store in place of its own.
func TestScopeFileWithoutHeartbeats(t *testing.T) {
	i := start(t, fleetSettings(t))
	ask := func(rev uint64) answer {
		return i.call("POST", "/v1/fleet/scope-file", testMeter, fmt.Sprintf(`{"rev":%d}`, rev))
	}
	ask(1000).want(503)
	scope, _ := i.account()
	var d heartbeat.Document
	eventually(t, "the account is listed", func() bool {
		d = read[heartbeat.Document](ask(0).want(200))
		return strings.Contains(string(d.Content), scope)
	})
	if again := ask(d.Rev).want(200); strings.Contains(again.body, scope) {
		t.Errorf("the same revision is sent again: %s", again.body)
	}
	if restored := ask(1000).want(200); !strings.Contains(restored.body, scope) {
		t.Errorf("an agent from before a restore gets %s", restored.body)
	}
}

package control

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestStrangeStoreIsReported: with an empty store, while relays have accounts, no seats can be given. Pages, API and
// webhook report that until there is an account.
func TestStrangeStoreIsReported(t *testing.T) {
	testtool.Slow(t)
	hook := hire(t)
	cfg := fleetSettings(t)
	cfg.AlertURLFile = write(t, "hook", hook.URL)
	i := start(t, cfg)
	i.account()
	has := i.scopeFile(heartbeat.Beat{Node: "west-edge1", Seq: 1}).Rev
	i.stop()

	cfg.Store = filepath.Join(t.TempDir(), "new.db")
	i = start(t, cfg)
	var seq uint64
	headline := func() string {
		seq++
		for _, node := range allNodes {
			i.beat(heartbeat.Beat{Node: node, Seq: seq, ScopeRev: has})
		}
		full := read[fleet.Overview](i.call("GET", "/v1/fleet", testOperator, "").want(200)).Headline()
		if read[fleet.Status](i.call("GET", "/v1/status", "", "").want(200)).Headline() != full {
			return ""
		}
		return full
	}
	eventually(t, "the fleet's documents say that nobody is seated", func() bool {
		return headline() == "Nobody new is seated: the store knows no accounts, but relays do"
	})
	eventually(t, "the page says what to do", func() bool {
		headline()
		return strings.Contains(i.call("GET", "/status", "", "").want(200).body, "Restore the store from a backup")
	})
	eventually(t, "the operator is told", func() bool { return headline() != "" && len(hook.alertIDs()) == 1 })
	if again := (fleet.Alert{Type: fleet.StoreDown, At: time.Now()}).ID(); hook.alertIDs()[0] == again {
		t.Errorf("under %s, which the right store may have used this hour", again)
	}

	i.account()
	eventually(t, "viewers are seated once there is an account", func() bool { return !strings.HasPrefix(headline(), "Nobody") })
}

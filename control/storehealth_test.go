package control

import (
	"bytes"
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/internal/store"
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

// An agent that follows two instances ignores one that names another store than the other does.
func TestRestoreUnderARunningAPI(t *testing.T) {
	cfg := fleetSettings(t)
	i := start(t, cfg)
	i.account()
	var seq uint64
	identity := func() string {
		seq++
		return i.beat(heartbeat.Beat{Node: "west-edge1", Seq: seq}).Store
	}
	withStore := func(do func(*store.Store) error) {
		s, err := store.Open(cfg.Store)
		if err == nil {
			err = errors.Join(do(s), s.Close())
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	var backup bytes.Buffer
	withStore(func(s *store.Store) error { return s.Backup(t.Context(), time.Now(), &backup) })
	want := identity()
	i.stop()

	cfg.Store = filepath.Join(t.TempDir(), "new.db")
	i = start(t, cfg)
	withStore(func(s *store.Store) error { return s.Restore(t.Context(), time.Now(), &backup) })
	eventually(t, "the API has the identity of the backup", func() bool { return identity() == want })
}

package control

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// TestAlertsOutliveAKill: undelivered alerts are sent once by the next process, with the same ids, and the history is
// kept.
func TestAlertsOutliveAKill(t *testing.T) {
	var away atomic.Bool
	away.Store(true)
	tried := make(chan string, 100)
	alertIDs := make(chan string, 100)
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		id := r.Header.Get("Webhook-Id")
		if away.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
			tried <- id
			return
		}
		alertIDs <- id
	}))
	defer hook.Close()
	cfg := fleetSettings(t)
	cfg.AlertURLFile = write(t, "hook", hook.URL)
	i := startHeard(t, cfg)
	i.fill()
	first := <-tried
	eventually(t, "both alerts are kept", func() bool { return i.savedWaiting() == 2 })
	events := func() []fleet.Event { return read[fleet.Status](i.call("GET", "/v1/status", "", "").want(200)).Events }
	before := events()
	killed := filepath.Join(t.TempDir(), "store.db")
	for _, end := range []string{"", "-wal"} { // the state after a process was killed
		content, err := os.ReadFile(cfg.Store + end)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(killed+end, content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	i.stop()

	away.Store(false)
	cfg.Store = killed
	i = start(t, cfg)
	if after := events(); len(before) != 1 || len(after) != 1 || !after[0].At.Equal(before[0].At) {
		t.Errorf("events %v, before the restart %v", after, before)
	}
	ids := []string{<-alertIDs, <-alertIDs}
	eventually(t, "nothing waits", func() bool { return len(i.s.alerts.Waiting()) == 0 })
	i.stop()
	if len(alertIDs) > 0 || ids[0] == ids[1] || !slices.Contains(ids, first) {
		t.Errorf("told %v and %d more; tried before was %s", ids, len(alertIDs), first)
	}
	cfg.Store = killed
	i = start(t, cfg)
	if n := i.savedWaiting(); n != 0 {
		t.Errorf("%d still wait after they were told", n)
	}
}

// savedWaiting returns how many undelivered alerts the checkpoint in the store has.
func (i *instance) savedWaiting() int {
	i.t.Helper()
	text, err := i.s.store.Note(i.t.Context(), "memory")
	if errors.Is(err, store.ErrNotFound) {
		return 0
	}
	var saved struct{ Waiting []fleet.Kept }
	if err := errors.Join(err, json.Unmarshal([]byte(text), &saved)); err != nil {
		i.t.Fatal(err)
	}
	return len(saved.Waiting)
}

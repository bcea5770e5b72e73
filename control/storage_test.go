package control

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/internal/store"
)

// TestAlertOutlivesARestart: an undelivered alert is raised again by the next process, a delivered one is not.
func TestAlertOutlivesARestart(t *testing.T) {
	var down atomic.Bool
	var refused, taken atomic.Int32
	down.Store(true)
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if down.Load() {
			refused.Add(1)
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		taken.Add(1)
	}))
	defer hook.Close()
	cfg := fleetSettings(t)
	cfg.AlertURLFile = write(t, "hook", hook.URL)
	full := heartbeat.Beat{Node: "west-edge1", Seq: 1, Admission: &heartbeat.Admission{Enabled: true, Saturated: true, Busy: 1}}
	i := start(t, cfg)
	i.beat(full)
	eventually(t, "the webhook is tried", func() bool { return refused.Load() > 0 })
	i.stop()

	down.Store(false)
	i = start(t, cfg)
	i.beat(full)
	eventually(t, "both alerts arrive", func() bool { return taken.Load() >= 2 })
	eventually(t, "both are kept", func() bool { all, err := i.s.store.Alerts(t.Context()); return err == nil && len(all) >= 2 })
	i.stop()

	i = start(t, cfg)
	i.beat(full)
	i.stop()
	if log := i.log.String(); strings.Contains(log, "msg=alert ") {
		t.Errorf("what was told is raised again:\n%s", log)
	}
}

// TestRecallIsTriedAgain: reading the delivered alerts is retried if the store fails again after it came back.
func TestRecallIsTriedAgain(t *testing.T) {
	s, err := New(t.Context(), settings(t), discard)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	s.restoreDue = true // as if the store had been down at the start
	late, cancel := context.WithDeadline(t.Context(), time.Now())
	defer cancel()
	if err := s.pollStore(late); !errors.Is(err, context.DeadlineExceeded) || !s.restoreDue {
		t.Errorf("pollStore = %v, to be tried again: %v", err, s.restoreDue)
	}
	if err := s.pollStore(t.Context()); err != nil || s.restoreDue {
		t.Errorf("pollStore = %v, to be tried again: %v", err, s.restoreDue)
	}
}

// TestOneAPIForAFile: a second API on an SQLite file is refused, by whatever name it opens it, unless the first one stops
// within moments. Other programs can use the store.
func TestOneAPIForAFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := settings(t)
		first, err := New(t.Context(), cfg, discard)
		if err != nil {
			t.Fatal(err)
		}
		link := filepath.Join(t.TempDir(), "link.db")
		if err := os.Symlink(cfg.Store, link); err != nil {
			t.Fatal(err)
		}
		cfg.Store = link
		second, err := New(t.Context(), cfg, discard)
		if err == nil {
			second.Close()
		}
		if want := fmt.Sprintf("process %d ", os.Getpid()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("a second API: %v, want an error that names %s", err, want)
		}
		beside, err := store.Open(link)
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(AddSigningKey(t.Context(), beside, time.Now(), 0), beside.Backup(t.Context(), time.Now(), io.Discard), beside.Close()); err != nil {
			t.Error(err)
		}
		time.AfterFunc(2*time.Second, func() { first.Close() })
		if second, err = New(t.Context(), cfg, discard); err != nil {
			t.Fatalf("after one that was stopping: %v", err)
		}
		second.Close()
		time.Sleep(2 * time.Second)
	})
}

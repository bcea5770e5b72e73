package control

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/internal/test/testlog"
)

// TestStoreTroubleIsLogged: failures of the store are logged, but not for each call.
func TestStoreTroubleIsLogged(t *testing.T) {
	late := fmt.Errorf("take seat: %w", context.DeadlineExceeded)
	for name, tc := range map[string]struct {
		err            error
		ready, failing bool
		warnings       int // after two calls
	}{
		"locked":                    {late, true, false, 1},
		"away, as the cache logged": {late, true, true, 0},
		"away since the start":      {errNotReady, false, true, 0},
		"broken":                    {errors.New("disk I/O error"), true, false, 2},
	} {
		log := new(testlog.Log)
		s, err := New(t.Context(), settings(t), log.Logger())
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		s.docs = agentdocs.NewCache(s.store, s.tracker, time.Hour, 0, discard)
		if tc.ready {
			if err := s.docs.Load(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		if tc.failing {
			s.docs.Polled(time.Now(), tc.err)
		}
		e := explainer{s.docs, s.log, s.warn, s.metrics.storeErrors}
		for range 2 {
			if p := e.explain(tc.err); p.Status != 503 || p.retry == 0 {
				t.Errorf("%s: answered %+v", name, p)
			}
		}
		if n := log.Count("level=WARN"); n != tc.warnings {
			t.Errorf("%s: %d warnings, want %d:\n%s", name, n, tc.warnings, log)
		}
	}
}

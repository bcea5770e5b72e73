package control

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testlog"
	"github.com/moqmesh/moqmesh/internal/throttle"
)

// TestStoreTroubleIsLogged: failures of the store are logged, but not for each call.
func TestStoreTroubleIsLogged(t *testing.T) {
	late := fmt.Errorf("take seat: %w", context.DeadlineExceeded)
	for name, tc := range map[string]struct {
		err            error
		ready, failing bool
		warnings       int // after two calls
	}{
		"locked":                     {late, true, false, 1},
		"away, as storeCache logged": {late, true, true, 0},
		"away since the start":       {errNotReady, false, true, 0},
		"broken":                     {errors.New("disk I/O error"), true, false, 2},
	} {
		log := new(testlog.Log)
		s := &Server{log: log.Logger(), metrics: newMetrics(), storeCache: new(storeCache), warnings: throttle.Lines{Every: time.Hour}}
		s.storeCache.ready.Store(tc.ready)
		s.storeCache.failing.Store(tc.failing)
		for range 2 {
			if p := s.explain(tc.err); p.Status != 503 || p.retry == 0 {
				t.Errorf("%s: answered %+v", name, p)
			}
		}
		if n := log.Count("level=WARN"); n != tc.warnings {
			t.Errorf("%s: %d warnings, want %d:\n%s", name, n, tc.warnings, log)
		}
	}
}

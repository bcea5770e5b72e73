package meter

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/service/selfcheck"
	"github.com/moqmesh/moqmesh/internal/tasklog"
	"github.com/moqmesh/moqmesh/relay/admin"
)

// period is the default interval between heartbeats, and the interval of everything else.
const period = 2 * time.Second

// watcher keeps the latest observation.
type watcher struct {
	relay    *admin.Client
	pidFile  string // "" = report the host
	gauge    gauge
	disk     selfcheck.Check
	failures *tasklog.Log

	newest atomic.Pointer[observation]
	seen   chan struct{} // closed when there is an observation
}

// run makes an observation every period until ctx ends.
func (w *watcher) run(ctx context.Context) error {
	tick := time.NewTicker(period)
	defer tick.Stop()
	for {
		o := w.look(ctx)
		if w.newest.Swap(&o) == nil {
			close(w.seen)
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// latest returns the latest observation. It waits only for the first one.
func (w *watcher) latest(ctx context.Context) (observation, error) {
	select {
	case <-w.seen:
		return *w.newest.Load(), nil
	case <-ctx.Done():
		return observation{}, context.Cause(ctx)
	}
}

func (w *watcher) look(ctx context.Context) observation {
	ctx, cancel := context.WithTimeout(ctx, period)
	defer cancel()
	var r reading
	r.relay, r.err = w.relay.State(ctx)
	r.at = time.Now()
	if h, err := proc.ReadHost(); err == nil {
		r.host = &h
	}
	if w.pidFile != "" {
		p, err := readProcess(w.pidFile)
		w.failures.Note("process of the relay unknown", w.pidFile, err)
		if err == nil {
			r.process = &p
		}
	}
	w.failures.Note("relay does not answer", w.relay.URL, r.err)
	o := w.gauge.take(r)
	o.disk = w.disk.Report(r.at)
	return o
}

// readProcess reads the process whose id is in a file.
func readProcess(pidFile string) (proc.Process, error) {
	text, err := os.ReadFile(pidFile)
	if err != nil {
		return proc.Process{}, err
	}
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil || pid < 1 {
		return proc.Process{}, fmt.Errorf("%s holds no process id", pidFile)
	}
	return proc.ReadProcess(pid)
}

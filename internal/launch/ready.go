package launch

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"time"

	"github.com/moqmesh/moqmesh/internal/timing"
)

// pollInterval is short because a benchmark measures start-up times with it.
const pollInterval = 10 * time.Millisecond

// Probe reports whether a program is ready.
type Probe func(context.Context) bool

// Serves succeeds when a GET of url returns status 200.
func Serves(url string) Probe {
	return func(ctx context.Context) bool {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
		if err != nil {
			return false
		}
		res, err := http.DefaultClient.Do(req)
		if err != nil {
			return false
		}
		_ = res.Body.Close()
		return res.StatusCode == http.StatusOK
	}
}

// Listens succeeds when addr accepts a TCP connection.
func Listens(addr string) Probe {
	return func(ctx context.Context) bool {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
		if err == nil {
			_ = conn.Close()
		}
		return err == nil
	}
}

// FileExists succeeds when the named file exists.
func FileExists(name string) Probe {
	return func(context.Context) bool {
		_, err := os.Stat(name)
		return err == nil
	}
}

// Await waits until the program is ready. It fails early if the program exits.
func (p *Process) Await(ctx context.Context, timeout time.Duration, ready Probe) error {
	err := poll(ctx, timeout, func(ctx context.Context) bool { return !p.Running() || ready(ctx) })
	if err == nil && !p.Running() {
		err = cmp.Or(context.Cause(ctx), fmt.Errorf("exited before it was ready (%v)", p.Cmd.ProcessState))
	}
	return p.Explain(err)
}

// Await waits up to 15 seconds until the service, which another goroutine runs, is ready.
func (s Service) Await(ctx context.Context, ready Probe) error {
	if err := poll(ctx, serviceTimeout, ready); err != nil {
		return s.Log.Explain(fmt.Errorf("%s: %w", s.Name, err))
	}
	return nil
}

func poll(ctx context.Context, timeout time.Duration, ready Probe) error {
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("not ready within %v", timeout))
	defer cancel()
	return Poll(ctx, ready)
}

// Poll waits until a probe succeeds, or ctx ends.
func Poll(ctx context.Context, ready Probe) error {
	for range timing.Ticks(ctx, pollInterval) {
		if ready(ctx) {
			return nil
		}
	}
	return context.Cause(ctx)
}

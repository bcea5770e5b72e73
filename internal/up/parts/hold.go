package parts

import (
	"io"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

// maxHold is how long a request waits for a part that is being restarted. HLS players give up after about that long. The limit on
// the front's connections bounds how many requests wait.
const maxHold = 10 * time.Second

const (
	// reportTime is how long after its restart the API may take to hear that a part works. Parts report every two seconds.
	reportTime = 3 * time.Second
	// recheckPeriod is the interval at which a check that waits is repeated.
	recheckPeriod = 100 * time.Millisecond
)

// Holds keeps requests from failing while their part is restarted on purpose. The zero value is ready, and safe for concurrent use.
type Holds struct {
	byPart sync.Map // of *hold
}

type hold struct {
	restart atomic.Pointer[restart] // the latest; nil = there has been none
}

type restart struct {
	over    chan struct{}
	endedAt time.Time // set before over is closed
}

func (h *Holds) of(part string) *hold {
	found, _ := h.byPart.LoadOrStore(part, new(hold))
	return found.(*hold)
}

// Begin makes the requests for a part wait until end is called, which may be done more than once.
func (h *Holds) Begin(part string) (end func()) {
	r := &restart{over: make(chan struct{})}
	h.of(part).restart.Store(r)
	return sync.OnceFunc(func() {
		r.endedAt = time.Now()
		close(r.over)
	})
}

// Guard wraps the handler that forwards to a part. A GET or HEAD request that the stopping part has failed is sent to the new one.
func (h *Holds) Guard(part string, next http.Handler) http.Handler {
	hold := h.of(part)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		before := hold.restart.Load()
		before.await(r)
		if r.Method != http.MethodGet && r.Method != http.MethodHead || r.ContentLength != 0 {
			next.ServeHTTP(w, r)
			return
		}
		first := attempt{ResponseWriter: w, excused: func() bool { return hold.restart.Load() != before }}
		if next.ServeHTTP(&first, r); first.dropped {
			clear(w.Header())
			hold.restart.Load().await(r)
			next.ServeHTTP(w, r)
		}
	})
}

// GuardCheck wraps the handler of a health check, which depends on all parts. A check that fails during the restart of any part,
// or before the API can have heard of the new process, is repeated for up to maxHold.
func (h *Holds) GuardCheck(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		start := time.Now()
		excused := func() bool { return time.Since(start) < maxHold && r.Context().Err() == nil && h.unsettled() }
		for {
			check := attempt{ResponseWriter: w, excused: excused}
			next.ServeHTTP(&check, r)
			if !check.dropped {
				return
			}
			clear(w.Header())
			time.Sleep(recheckPeriod)
		}
	})
}

// unsettled reports whether a part is being restarted, or has been within reportTime.
func (h *Holds) unsettled() bool {
	for _, found := range h.byPart.Range {
		if found.(*hold).restart.Load().recent() {
			return true
		}
	}
	return false
}

func (r *restart) recent() bool {
	if r == nil {
		return false
	}
	select {
	case <-r.over:
		return time.Since(r.endedAt) < reportTime
	default:
		return true
	}
}

func (r *restart) await(request *http.Request) {
	if r == nil {
		return
	}
	select {
	case <-r.over:
		return // without a timer, since nearly all requests come this way
	default:
	}
	select {
	case <-r.over:
	case <-request.Context().Done():
	case <-time.After(maxHold):
	}
}

// attempt drops a response that says that a part is unavailable, if a restart is the excuse for that.
type attempt struct {
	http.ResponseWriter
	excused func() bool
	dropped bool
}

func (w *attempt) WriteHeader(status int) {
	unavailable := status == http.StatusBadGateway || status == http.StatusServiceUnavailable
	w.dropped = unavailable && w.excused()
	if !w.dropped {
		w.ResponseWriter.WriteHeader(status)
	}
}

func (w *attempt) Write(p []byte) (int, error) {
	if w.dropped {
		return io.Discard.Write(p)
	}
	return w.ResponseWriter.Write(p)
}

// FlushError is for [http.ResponseController].
func (w *attempt) FlushError() error {
	if w.dropped {
		return nil
	}
	return http.NewResponseController(w.ResponseWriter).Flush()
}

// Unwrap is for [http.ResponseController].
func (w *attempt) Unwrap() http.ResponseWriter { return w.ResponseWriter }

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

// Holds keeps requests from failing while their part is restarted on purpose. The zero value is ready, and safe for concurrent use.
type Holds struct {
	byPart sync.Map // of *hold
}

type hold struct {
	restart atomic.Pointer[restart] // the latest; nil = there has been none
}

type restart struct{ over chan struct{} }

func (h *Holds) of(part string) *hold {
	found, _ := h.byPart.LoadOrStore(part, new(hold))
	return found.(*hold)
}

// Begin makes the requests for a part wait until end is called, which may be done more than once.
func (h *Holds) Begin(part string) (end func()) {
	r := &restart{over: make(chan struct{})}
	h.of(part).restart.Store(r)
	return sync.OnceFunc(func() { close(r.over) })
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
		first := firstAttempt{ResponseWriter: w, hold: hold, before: before}
		if next.ServeHTTP(&first, r); first.dropped {
			clear(w.Header())
			hold.restart.Load().await(r)
			next.ServeHTTP(w, r)
		}
	})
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

// firstAttempt drops a response that says that the part is unavailable, if its restart has begun since the request did.
type firstAttempt struct {
	http.ResponseWriter
	hold    *hold
	before  *restart
	dropped bool
}

func (w *firstAttempt) WriteHeader(status int) {
	unavailable := status == http.StatusBadGateway || status == http.StatusServiceUnavailable
	w.dropped = unavailable && w.hold.restart.Load() != w.before
	if !w.dropped {
		w.ResponseWriter.WriteHeader(status)
	}
}

func (w *firstAttempt) Write(p []byte) (int, error) {
	if w.dropped {
		return io.Discard.Write(p)
	}
	return w.ResponseWriter.Write(p)
}

// FlushError is for [http.ResponseController].
func (w *firstAttempt) FlushError() error {
	if w.dropped {
		return nil
	}
	return http.NewResponseController(w.ResponseWriter).Flush()
}

// Unwrap is for [http.ResponseController].
func (w *firstAttempt) Unwrap() http.ResponseWriter { return w.ResponseWriter }

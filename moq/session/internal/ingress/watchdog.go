package ingress

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

// Watchdog tells the origin when requests for a broadcast get no answer, so that another route is
// used. A nil Watchdog does nothing.
type Watchdog struct {
	n     *moq.Neighbour
	path  string
	limit time.Duration
	lost  func(path string)
	heard atomic.Bool // the peer has answered since the last check

	telling sync.Mutex // keeps an earlier answer from reaching the origin after a refusal; locked before mu

	mu      sync.Mutex    // guards what follows
	waiting int           // requests without an answer
	since   time.Time     // when the first of them was sent
	waited  time.Duration // by earlier requests, which were given up
	end     *time.Timer   // runs while requests are waiting
	known   bool          // the origin need not be told that the peer answers
}

// NewWatchdog is for a broadcast that n announced at an absolute path. It fires after half of the
// time that an answer can take, so that another route can still answer in time. lost is called each
// time.
func NewWatchdog(n *moq.Neighbour, path string, request time.Duration, lost func(path string)) *Watchdog {
	return &Watchdog{n: n, path: path, limit: request / 2, lost: lost}
}

// Heard records that the peer has sent something about the broadcast.
func (w *Watchdog) Heard() {
	if w != nil && !w.heard.Load() {
		w.heard.Store(true)
	}
}

// Request adds a request that waits for its answer, until over is called once.
func (w *Watchdog) Request() (over func()) {
	if w == nil {
		return func() {}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.waiting++; w.waiting == 1 {
		w.heard.Store(false)
		w.since = time.Now()
		w.end = time.AfterFunc(w.limit-w.waited, w.lose)
	}
	return w.over
}

func (w *Watchdog) over() {
	w.telling.Lock()
	defer w.telling.Unlock()
	w.mu.Lock()
	w.waiting--
	if w.waiting == 0 {
		w.end.Stop()
		w.waited = min(w.waited+time.Since(w.since), w.limit)
	}
	news := w.heard.Load()
	if news {
		w.waited = 0
		news, w.known = !w.known, true
	}
	w.mu.Unlock()
	if news {
		w.n.Answered(time.Now(), w.path)
	}
}

// Refused tells the origin that there is no room for the broadcast on this route, which is then avoided like a silent one.
// Answers to other requests do not undo that: a peer without room for a subscription still sends the track's info.
func (w *Watchdog) Refused() {
	if w == nil {
		return
	}
	w.telling.Lock()
	defer w.telling.Unlock()
	w.mu.Lock()
	w.known = true
	w.mu.Unlock()
	w.n.Unanswered(time.Now(), w.path)
}

// lose is called when requests have waited too long.
func (w *Watchdog) lose() {
	w.mu.Lock()
	if w.waiting == 0 {
		w.mu.Unlock()
		return
	}
	silent := !w.heard.Swap(false)
	w.since, w.waited = time.Now(), 0
	w.end.Reset(w.limit)
	if silent {
		w.known = false
	}
	w.mu.Unlock()
	if silent && w.n.Unanswered(time.Now(), w.path) {
		w.lost(w.path)
	}
}

package httpserve

import (
	"sync/atomic"

	"github.com/moqmesh/moqmesh/internal/trunk"
)

// maxIdleWorkers bounds the goroutines that wait for another request, each with a stack of about 16 KiB.
const maxIdleWorkers = 256

// workers answers each stream in a goroutine of its own. It reuses goroutines, because a new one has to grow its stack several times.
type workers struct {
	answer func(*trunk.Stream)
	next   chan *trunk.Stream
	idle   atomic.Int64
}

func newWorkers(answer func(*trunk.Stream)) *workers {
	return &workers{answer: answer, next: make(chan *trunk.Stream)}
}

func (w *workers) start(s *trunk.Stream) {
	select {
	case w.next <- s:
	default:
		go w.work(s)
	}
}

func (w *workers) work(s *trunk.Stream) {
	for s != nil {
		w.answer(s)
		if s = nil; w.idle.Add(1) <= maxIdleWorkers {
			s = <-w.next
		}
		w.idle.Add(-1)
	}
}

// stop ends each goroutine once it is idle. start must not be called afterwards.
func (w *workers) stop() { close(w.next) }

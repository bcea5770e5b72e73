package worker

import (
	"sync"

	"github.com/moqmesh/moqmesh/internal/share"
)

// usualPixelRate is about the load of one rendition of 720p at 30 frames a second.
const usualPixelRate = 30_000_000

// pixelBudget divides among accounts the pixels a second that ffmpeg may decode and encode. Only running processes count.
type pixelBudget struct {
	limit   int64
	changed func() // called when free may give another answer; it must not block

	mu   sync.Mutex // guards pool; no other lock is taken while it is held
	pool *share.Pool[*load]
}

// load is the work of one ffmpeg.
type load struct {
	account   string
	pixelRate int64 // pixels a second; 0 for audio
	// polite is set if the load may not evict those of other accounts.
	polite bool
	evict  func() // called at most once, by whoever needs the room; it must not block
}

func newPixelBudget(limit int64, changed func()) *pixelBudget {
	return &pixelBudget{limit: limit, changed: changed, pool: share.New[*load](limit)}
}

// charge returns how much of the budget a pixel rate takes. One beyond the limit takes all of it, so an idle worker tries anything.
func (b *pixelBudget) charge(pixelRate int64) int64 { return min(pixelRate, b.limit) }

// fits reports whether take would succeed now.
func (b *pixelBudget) fits(l *load) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.fitsLocked(l)
}

func (b *pixelBudget) fitsLocked(l *load) bool {
	if l.polite {
		return b.charge(l.pixelRate) <= b.limit-b.pool.Used()
	}
	return b.pool.CanTake(l.account, b.charge(l.pixelRate))
}

// take counts a load until it is released or evicted, and reports whether it fits. It can evict loads of accounts that have more.
func (b *pixelBudget) take(l *load) (ok bool) {
	var evicted []*load
	b.mu.Lock()
	if b.fitsLocked(l) {
		evicted, ok = b.pool.Take(l.account, l, b.charge(l.pixelRate))
	}
	b.mu.Unlock()
	for _, victim := range evicted {
		victim.evict()
	}
	if ok {
		b.changed()
	}
	return ok
}

// release ends a load. It can be called again.
func (b *pixelBudget) release(l *load) {
	b.mu.Lock()
	b.pool.Release(l)
	b.mu.Unlock()
	b.changed()
}

func (b *pixelBudget) used() int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.pool.Used()
}

// hasFree reports whether a pixel rate fits without an eviction.
func (b *pixelBudget) hasFree(pixelRate int64) bool {
	return b.fits(&load{pixelRate: pixelRate, polite: true})
}

// room returns how many more renditions of the usual size fit. For a small budget, that size is a tenth of it.
func (b *pixelBudget) room() int64 {
	return (b.limit - b.used()) / max(min(usualPixelRate, b.limit/10), 1)
}

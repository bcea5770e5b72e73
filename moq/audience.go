package moq

import (
	"slices"
	"sync"
	"sync/atomic"
)

// wakeBatch is how many readers one goroutine wakes. That takes about half a millisecond, so the
// start of the goroutine does not count.
const wakeBatch = 512

// audience is a set of readers, in batches that can be woken side by side. Guarded by Track.mu.
type audience struct {
	batches []*batch
	size    int
}

// batch is a part of an audience.
type batch struct {
	due atomic.Bool // a job will wake it

	// mu is held while readers are woken, so none is woken twice at a time, or after it has left.
	// Changing subs takes Track.mu as well.
	mu   sync.Mutex
	subs []*Subscription
}

// add puts s into the first batch that has room.
func (a *audience) add(s *Subscription) {
	i := slices.IndexFunc(a.batches, func(b *batch) bool { return len(b.subs) < wakeBatch })
	if i < 0 {
		i, a.batches = len(a.batches), append(a.batches, new(batch))
	}
	b := a.batches[i]
	b.mu.Lock()
	defer b.mu.Unlock()
	s.batch, b.subs = b, append(b.subs, s)
	a.size++
}

func (a *audience) remove(s *Subscription) {
	b := s.batch
	b.mu.Lock()
	defer b.mu.Unlock()
	i := slices.Index(b.subs, s)
	if b.subs = slices.Delete(b.subs, i, i+1); len(b.subs) == 0 {
		i := slices.Index(a.batches, b)
		a.batches = slices.Delete(a.batches, i, i+1)
	}
	a.size--
}

// wake wakes the first batch itself and passes the others to spawn, unless that is nil. A batch has
// at most one job waiting, however fast the track changes.
func (a *audience) wake(spawn func(job func())) {
	for i, b := range slices.Backward(a.batches) {
		switch {
		case i == 0 || spawn == nil:
			b.wake()
		case b.due.CompareAndSwap(false, true):
			spawn(b.wake)
		}
	}
}

func (b *batch) wake() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.due.Store(false)
	for _, s := range b.subs {
		if s.wake != nil {
			s.wake()
		}
	}
}

// wakeOne wakes s, which belongs to the batch or did.
func (b *batch) wakeOne(s *Subscription) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if s.wake != nil {
		s.wake()
	}
}

// audienceOf returns the audience that s belongs to.
func (t *Track) audienceOf(s *Subscription) *audience {
	if s.viewer {
		return &t.viewers
	}
	return &t.relays
}

// readersLocked is the number of subscriptions.
func (t *Track) readersLocked() int { return t.viewers.size + t.relays.size }

// WakeWith lets tracks with many readers wake them on several goroutines. spawn must run job on
// another goroutine, as [sync.WaitGroup.Go] does. Without it a track's writer wakes all readers
// itself. Call it before the origin's cache is in use.
func (o *Origin) WakeWith(spawn func(job func())) { o.cache.spawn = spawn }

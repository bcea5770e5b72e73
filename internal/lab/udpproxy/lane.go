package udpproxy

import (
	"bytes"
	"context"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/lab/netpath"
)

// Forever is the duration of a cut that lasts until it is undone.
const Forever = 100 * 365 * 24 * time.Hour

// Lane is one direction of a link: a [netpath.Way] in real time. It is safe for concurrent use.
//
// One goroutine sleeps until the first packet in the queue is due, so packets stay in order. A timer for each would
// reorder those of a burst, which QUIC treats as loss.
type Lane struct {
	began time.Time
	wakec chan struct{}

	mu       sync.Mutex // guards the rest
	way      *netpath.Way
	cutUntil time.Duration // after began
	mtu      int
}

// NewLane returns an empty lane. seed decides which packets are lost.
func NewLane(s netpath.Shape, seed uint64) *Lane {
	return &Lane{began: time.Now(), wakec: make(chan struct{}, 1), way: netpath.New(s, seed)}
}

// locked calls f with the lock held. The clock is read under the lock, since the way's time must never go back.
func (l *Lane) locked(f func(now time.Duration)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f(time.Since(l.began))
}

// update is like locked, for changes that may affect when the next packet is due.
func (l *Lane) update(f func(now time.Duration)) {
	l.locked(f)
	select {
	case l.wakec <- struct{}{}:
	default:
	}
}

// Send queues a copy of the packet. [Lane.Run] passes it to deliver when it is due, unless it is dropped or lost.
func (l *Lane) Send(packet []byte, deliver func([]byte)) {
	copied := bytes.Clone(packet)
	l.update(func(now time.Duration) {
		if now >= l.cutUntil && (l.mtu == 0 || len(copied) <= l.mtu) {
			l.way.Enter(now, netpath.Packet{Size: len(copied), Deliver: func() { deliver(copied) }})
		}
	})
}

// Reshape changes the lane, also for packets in flight.
func (l *Lane) Reshape(s netpath.Shape) { l.update(func(now time.Duration) { l.way.Reshape(now, s) }) }

// SetRate changes only the rate of the bottleneck, in bytes a second.
func (l *Lane) SetRate(rate float64) { l.update(func(now time.Duration) { l.way.SetRate(now, rate) }) }

// SetMTU makes the lane drop larger UDP payloads; 0 = no limit.
func (l *Lane) SetMTU(size int) { l.locked(func(time.Duration) { l.mtu = size }) }

// Cut drops all packets that are sent within d from now; 0 ends a cut.
func (l *Lane) Cut(d time.Duration) { l.locked(func(now time.Duration) { l.cutUntil = now + d }) }

// IsCut reports whether a cut is in effect.
func (l *Lane) IsCut() (cut bool) {
	l.locked(func(now time.Duration) { cut = now < l.cutUntil })
	return cut
}

// Count returns the lane's counters. They leave out what a cut or the MTU has dropped.
func (l *Lane) Count() (c netpath.Count) {
	l.locked(func(now time.Duration) { c = l.way.Count(now) })
	return c
}

// Run delivers packets until ctx ends.
func (l *Lane) Run(ctx context.Context) {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-timer.C:
		case <-l.wakec:
		case <-ctx.Done():
			return
		}
		if wait, ok := l.deliverDue(); ok {
			timer.Reset(wait)
		}
	}
}

// deliverDue delivers all packets that are due, and returns the time until the next one, if there is one.
func (l *Lane) deliverDue() (wait time.Duration, ok bool) {
	for {
		l.mu.Lock()
		now := time.Since(l.began)
		p, due := l.way.Leave(now)
		next, more := l.way.Next()
		l.mu.Unlock()
		if !due {
			return next - now, more
		}
		p.Deliver()
	}
}

package egress

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/moq/session/core"
)

const (
	// backlogStep is how many bytes can be queued before the transport's statistics are read again.
	backlogStep = 64 << 10
	// idleBytes is less than any queue that moves sends within idleTime, but more than
	// acknowledgements and keep-alives.
	idleBytes = 4 << 10
	idleTime  = time.Second
	// A backlog is a standing queue once the path has needed more than standingTime for it, for as long. Less than
	// standingBytes never is.
	standingTime  = 250 * time.Millisecond
	standingBytes = 8 << 10
)

// backlog estimates how much data is queued in the transport: what we wrote minus what it has sent
// since, not counting lost bytes. Overhead makes it shrink slightly too fast, which matters only for
// peers that keep up. Data of a stream that was reset is never sent, and not every transport
// reports how much that was. So a backlog that blocks new groups but does not move is considered
// empty.
type backlog struct {
	conn  core.Conn
	limit int64
	bytes atomic.Int64
	gone  uint64 // sent and not lost, or discarded, as of the last check
	rate  uint64 // capacity of the path in bit/s, as of then; 0 = unknown

	above time.Time // since when it takes the path longer than standingTime; zero if it does not

	since time.Time // when it became full; zero if it is not
	then  uint64    // gone at that time

	moved time.Time // when the connection was last seen to have sent more
	sent  uint64    // by then
}

func (b *backlog) add(n int) { b.bytes.Add(int64(n)) }

// drain subtracts what was sent since the last check.
func (b *backlog) drain() {
	at := b.conn.Stats()
	gone := at.BytesSent - at.BytesLost + at.BytesDropped
	if b.bytes.Add(-int64(gone-b.gone)) < 0 {
		b.bytes.Store(0)
	}
	b.gone, b.rate = gone, at.SendRate
}

// idle reports whether the connection has sent next to nothing for a while.
func (b *backlog) idle() bool {
	if sent := b.conn.Stats().BytesSent; sent-b.sent >= idleBytes {
		b.moved, b.sent = time.Now(), sent
	}
	return time.Since(b.moved) >= idleTime
}

// standing reports whether more is written than the path carries, and not only in a burst.
func (b *backlog) standing() bool {
	if b.bytes.Load() > standingBytes {
		b.drain()
	}
	if b.rate == 0 || b.bytes.Load() <= max(standingBytes, int64(float64(b.rate)/8*standingTime.Seconds())) {
		b.above = time.Time{}
		return false
	}
	if b.above.IsZero() {
		b.above = time.Now()
	}
	return time.Since(b.above) >= standingTime
}

// full reports whether the peer is too far behind for more data to be queued.
func (b *backlog) full() bool {
	if b.bytes.Load() <= min(b.limit, backlogStep) {
		return false
	}
	b.drain()
	now := time.Now()
	switch {
	case b.bytes.Load() <= b.limit:
		b.since = time.Time{}
		return false
	case b.since.IsZero():
	case now.Sub(b.since) < idleTime:
		return true
	case b.gone < b.then+idleBytes:
		b.bytes.Store(0)
		b.since = time.Time{}
		return false
	}
	b.since, b.then = now, b.gone
	return true
}

// rateLimit limits a peer to a rate: sent bytes are a debt that decreases with time.
type rateLimit struct {
	limit int64 // bytes per second; 0 = no limit
	debt  atomic.Int64

	mu   sync.Mutex // guards paid
	paid time.Time  // when debt was last reduced
}

func (h *rateLimit) add(n int) {
	if h.limit > 0 {
		h.debt.Add(int64(n))
	}
}

// exceeded reports whether the peer has to wait. Call it only if there is a limit. Unused capacity
// is kept for as long as the sender may have overslept.
func (h *rateLimit) exceeded(now time.Time) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.payLocked(now) > 0
}

// spare takes n bytes for a replay, if live groups have left some capacity unused.
func (h *rateLimit) spare(now time.Time, n int) bool {
	if h.limit == 0 {
		return true
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.payLocked(now) >= -int64(retryFirst.Seconds()*float64(h.limit)) {
		return false
	}
	h.add(n)
	return true
}

// payLocked reduces the debt by the time that has passed, and returns it.
func (h *rateLimit) payLocked(now time.Time) int64 {
	owed := h.debt.Add(-int64(now.Sub(h.paid).Seconds() * float64(h.limit)))
	if left := -int64(retryLast.Seconds() * float64(h.limit)); owed < left {
		h.debt.Store(left)
	}
	h.paid = now
	return owed
}

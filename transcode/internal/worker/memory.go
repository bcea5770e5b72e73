package worker

import (
	"slices"
	"sync"

	"github.com/moqmesh/moqmesh/internal/share"
)

// lowMemory is about what one rendition of 1080p needs. With less free, a worker asks relays to prefer others.
const lowMemory = 48 << 20

// memory divides the memory for ffmpeg among accounts. A rendition holds its part for as long as it is in the catalog,
// watched or not, so that a player is never refused a rendition that it was offered.
type memory struct {
	limit      int64
	lowChanged func() // called when low may give another answer; it must not block

	mu     sync.Mutex // guards what follows, and the bytes of the reservations
	pool   *share.Pool[*reservation]
	spares []*reservation // the oldest first
}

// reservation is the memory of one rendition.
type reservation struct {
	account string
	bytes   int64
	// spare is set if the broadcast has another rendition of the same kind. An account loses its spares first.
	spare bool
	// heldDown is set if the reservation may not evict those of other accounts.
	heldDown bool
	// watched is set while its encoder runs. It is guarded by the mutex of the memory.
	watched bool
	evict   func() // called at most once, by whoever needs the room; it must not block
}

func newMemory(limit int64, lowChanged func()) *memory {
	return &memory{limit: limit, lowChanged: lowChanged, pool: share.New[*reservation](limit)}
}

// reserve reports whether a reservation fits. It can evict those of accounts that have more. Unless it is a spare, it can also
// evict the spares of its own account, so that each broadcast gets one rendition before any gets two.
func (m *memory) reserve(r *reservation) (ok bool) {
	m.change(func() (evicted []*reservation) {
		if !r.spare && !m.fitsLocked(r) {
			evicted = m.sparesToEvictLocked(r)
			m.pool.Release(evicted...)
		}
		if !m.fitsLocked(r) {
			return evicted
		}
		var others []*reservation
		others, ok = m.pool.Take(r.account, r, r.bytes)
		if r.spare {
			m.spares = append(m.spares, r)
		} else {
			m.pool.Touch(r)
		}
		return append(evicted, others...)
	})
	return ok
}

func (m *memory) fitsLocked(r *reservation) bool {
	if r.heldDown {
		return r.bytes <= m.limit-m.pool.Used()
	}
	return m.pool.CanTake(r.account, r.bytes)
}

// sparesToEvictLocked returns the newest spares of an account that make room for its reservation, or nil if all would not.
// Those that nobody watches come first.
func (m *memory) sparesToEvictLocked(r *reservation) (chosen []*reservation) {
	missing := m.pool.Used() + r.bytes - m.limit
	for _, watched := range []bool{false, true} {
		for _, spare := range slices.Backward(m.spares) {
			if missing > 0 && spare.account == r.account && spare.watched == watched {
				chosen = append(chosen, spare)
				missing -= spare.bytes
			}
		}
	}
	if missing > 0 {
		return nil
	}
	return chosen
}

// grow raises a reservation to what its ffmpeg really uses. At the limit, the account that has the most loses a rendition,
// which can be this one.
func (m *memory) grow(r *reservation, bytes int64) {
	m.change(func() []*reservation {
		more := bytes - r.bytes
		if more <= 0 || !m.pool.Has(r) {
			return nil
		}
		r.bytes = bytes
		return m.pool.Grow(r.account, r, more)
	})
}

// setWatched notes whether the encoder of a reservation runs.
func (m *memory) setWatched(r *reservation, watched bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	r.watched = watched
}

// release ends a reservation. It can be called again.
func (m *memory) release(r *reservation) {
	m.change(func() []*reservation {
		m.pool.Release(r)
		return nil
	})
}

// change applies a change to the pool, and tells those whom it has evicted.
func (m *memory) change(apply func() (evicted []*reservation)) {
	m.mu.Lock()
	wasLow := m.lowLocked()
	evicted := apply()
	m.spares = slices.DeleteFunc(m.spares, func(r *reservation) bool { return !m.pool.Has(r) })
	changed := m.lowLocked() != wasLow
	m.mu.Unlock()
	for _, r := range evicted {
		r.evict()
	}
	if changed {
		m.lowChanged()
	}
}

func (m *memory) used() int64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.pool.Used()
}

// low reports whether another broadcast would probably have to evict a rendition, or do without.
func (m *memory) low() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.lowLocked()
}

func (m *memory) lowLocked() bool { return m.limit-m.pool.Used() < lowMemory }

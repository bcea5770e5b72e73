// Package quota lets goroutines share a limit by account. A [Quota] is for what is held for long: it refuses or evicts. A
// [Semaphore] is for what is held for a moment: it makes callers wait.
package quota

import (
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/share"
)

// Quota is a [share.Pool] that is safe for concurrent use, and tells its holders when they are evicted.
type Quota struct {
	limit     int64
	shortages *Shortages // nil = they are not noted
	resource  string

	mu   sync.Mutex // guards the pool and its leases
	pool *share.Pool[*Lease]
}

// New returns a quota of which nothing is used.
func New(limit int64) *Quota { return &Quota{limit: limit, pool: share.New[*Lease](limit)} }

// Limit returns what all leases can have together.
func (q *Quota) Limit() int64 { return q.limit }

// Used returns what all leases have.
func (q *Quota) Used() int64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.pool.Used()
}

// Lease is what one holder has of a quota. Once it is released or evicted it has nothing, and gets nothing more.
type Lease struct {
	quota   *Quota
	account string
	evict   func()
	ended   bool
}

// Lease returns an empty lease. evict is called at most once, by whoever needs the room, so it must not block or take locks.
func (q *Quota) Lease(account string, evict func()) *Lease {
	return &Lease{quota: q, account: account, evict: evict}
}

// Take changes the lease by an amount as [share.Pool.Take] does, and reports whether it could.
func (l *Lease) Take(amount int64) bool {
	return l.change(func() ([]*Lease, bool) { return l.quota.pool.Take(l.account, l, amount) })
}

// Grow changes the lease by an amount as [share.Pool.Grow] does, and reports whether the lease has survived that.
func (l *Lease) Grow(amount int64) bool {
	return l.change(func() ([]*Lease, bool) { return l.quota.pool.Grow(l.account, l, amount), true })
}

// Put is Grow, and also makes the lease the last of its account to be evicted.
func (l *Lease) Put(amount int64) bool {
	return l.change(func() ([]*Lease, bool) { return l.quota.pool.Put(l.account, l, amount), true })
}

func (l *Lease) change(apply func() ([]*Lease, bool)) (ok bool) {
	var evicted []*Lease
	l.quota.mu.Lock()
	refused := false
	if !l.ended {
		evicted, ok = apply()
		refused = !ok
	}
	for _, e := range evicted {
		e.ended, ok = true, ok && e != l
	}
	l.quota.mu.Unlock()
	if refused {
		l.noteShortage()
	}
	for _, e := range evicted {
		e.noteShortage()
		e.evict()
	}
	return ok
}

func (l *Lease) noteShortage() { l.quota.shortages.Note(time.Now(), l.quota.resource, l.account) }

// Release ends the lease.
func (l *Lease) Release() {
	l.quota.mu.Lock()
	defer l.quota.mu.Unlock()
	l.ended = true
	l.quota.pool.Release(l)
}

package quota

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
)

// MaxWaiting bounds the callers of one account that wait for a semaphore.
const MaxWaiting = 4096

// ErrQueueFull is the error of Acquire at MaxWaiting.
var ErrQueueFull = errors.New("too many requests of this account are waiting")

// Semaphore is a weighted semaphore with a queue for each account. The account that holds the least is served first, and equal
// ones take turns.
type Semaphore struct {
	limit, least int64

	mu     sync.Mutex // guards what follows
	used   int64
	turns  uint64
	queues map[string]*queue // of the accounts that hold or wait
}

type queue struct {
	used    int64
	turn    uint64 // when it came, or was last served
	waiting []*waiter
}

type waiter struct {
	amount int64
	readyc chan struct{}
}

// NewSemaphore returns a semaphore for a total amount, and for at most so many holders at a time.
func NewSemaphore(limit int64, holders int) *Semaphore {
	return &Semaphore{limit: limit, least: max(limit/int64(holders), 1), queues: make(map[string]*queue)}
}

// Limit returns the total amount.
func (s *Semaphore) Limit() int64 { return s.limit }

// Used returns how much of it is held.
func (s *Semaphore) Used() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.used
}

// Acquire waits for an amount. One above the limit is granted when nothing else is held. The caller must call release once.
func (s *Semaphore) Acquire(ctx context.Context, account string, amount int64) (release func(), err error) {
	w := &waiter{amount: min(max(amount, s.least), s.limit), readyc: make(chan struct{})}
	if !s.enqueue(account, w) {
		return nil, ErrQueueFull
	}
	select {
	case <-w.readyc:
		return func() { s.leave(account, w) }, nil
	case <-ctx.Done():
		s.leave(account, w)
		return nil, context.Cause(ctx)
	}
}

// TryAcquire is for what the caller can do without. It does not wait, and leaves as much free as the account then holds.
func (s *Semaphore) TryAcquire(account string, amount int64) (release func(), ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	q, w := cmp.Or(s.queues[account], &queue{}), &waiter{amount: max(amount, s.least)}
	if q.used+w.amount > s.limit-s.used-w.amount {
		return nil, false
	}
	s.queues[account], s.used, q.used = q, s.used+w.amount, q.used+w.amount
	return func() { s.leave(account, w) }, true
}

func (s *Semaphore) enqueue(account string, w *waiter) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.turns++
	q := cmp.Or(s.queues[account], &queue{turn: s.turns})
	if len(q.waiting) == MaxWaiting {
		return false
	}
	s.queues[account], q.waiting = q, append(q.waiting, w)
	s.grantLocked()
	return true
}

// leave removes a caller that waits or holds.
func (s *Semaphore) leave(account string, w *waiter) {
	s.mu.Lock()
	defer s.mu.Unlock()
	q := s.queues[account]
	if i := slices.Index(q.waiting, w); i >= 0 {
		q.waiting = slices.Delete(q.waiting, i, i+1)
	} else {
		s.used, q.used = s.used-w.amount, q.used-w.amount
	}
	if q.used == 0 && len(q.waiting) == 0 {
		delete(s.queues, account)
	}
	s.grantLocked()
}

func (s *Semaphore) grantLocked() {
	for q := s.nextLocked(); q != nil && s.used+q.waiting[0].amount <= s.limit; q = s.nextLocked() {
		w := q.waiting[0]
		s.turns++
		s.used, q.used, q.turn, q.waiting = s.used+w.amount, q.used+w.amount, s.turns, q.waiting[1:]
		close(w.readyc)
	}
}

func (s *Semaphore) nextLocked() (next *queue) {
	for _, q := range s.queues {
		if len(q.waiting) > 0 && (next == nil || cmp.Or(cmp.Compare(q.used, next.used), cmp.Compare(q.turn, next.turn)) < 0) {
			next = q
		}
	}
	return next
}

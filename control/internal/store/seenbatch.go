package store

import (
	"cmp"
	"context"
	"database/sql"
	"slices"
	"sync"
)

// seenBatches records that viewers are still waiting. A full waiting room asks all the time, so requests that arrive
// while the store is busy share a transaction.
type seenBatches struct {
	mu   sync.Mutex // guards next and its contents
	next *seenBatch // the batch to join; nil = none
}

// seenBatch is a set of updates for one transaction.
type seenBatch struct {
	all  []*seenWrite
	done chan struct{} // closed when it is saved, or err is set
	err  error
}

// seenWrite is one waiting viewer.
type seenWrite struct {
	stream, ticket string
	seen           int64 // in milliseconds
	gone           bool  // the place is gone
}

// markSeen returns ErrNotFound if the place is gone.
func (s *Store) markSeen(ctx context.Context, w *seenWrite) error {
	s.seen.mu.Lock()
	b := s.seen.next
	first := b == nil
	if first {
		b = &seenBatch{done: make(chan struct{})}
		s.seen.next = b
	}
	b.all = append(b.all, w)
	s.seen.mu.Unlock()
	if first {
		s.writeBatch(ctx, b)
	}
	select {
	case <-b.done:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	if b.err == nil && w.gone {
		return ErrNotFound
	}
	return b.err
}

// writeBatch saves a batch, which others may join until the store is free. The first caller has to wait for that even
// if its own client is gone.
func (s *Store) writeBatch(ctx context.Context, b *seenBatch) {
	defer close(b.done)
	till, bounded := ctx.Deadline()
	ctx = context.WithoutCancel(ctx)
	if bounded {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, till)
		defer cancel()
	}
	b.err = s.changeUnsynced(ctx, "wait", func(tx *sql.Tx) error {
		update, err := tx.PrepareContext(ctx, `UPDATE waiting SET seen_ms = $1 + slow * $4 WHERE stream = $2 AND ticket = $3`)
		if err != nil {
			return err
		}
		defer update.Close()
		for _, w := range s.seen.seal(b) {
			n, err := affected(update.ExecContext(ctx, w.seen, w.stream, w.ticket, slowMs))
			if err != nil {
				return err
			}
			w.gone = n == 0
		}
		return nil
	})
	s.seen.seal(b)
}

// seal closes a batch to others. It returns the updates in an order that prevents deadlocks between instances.
func (s *seenBatches) seal(b *seenBatch) []*seenWrite {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.next == b {
		s.next = nil
	}
	slices.SortFunc(b.all, func(a, b *seenWrite) int {
		return cmp.Or(cmp.Compare(a.stream, b.stream), cmp.Compare(a.ticket, b.ticket))
	})
	return b.all
}

package ledger

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/timing"
)

// Store saves reports in one transaction.
type Store interface {
	Book(ctx context.Context, sessions []Session) (Outcome, error)
}

// Outcome counts what became of the reports in a transaction.
type Outcome struct {
	Added  int // records that were new
	TooOld int // reports that were ignored, because they may have been counted before their records were deleted
	Full   int // reports of open sessions that were ignored, because their relay has too many checkpoints
}

const (
	// After a transaction the writer rests restFactor times as long as that took, but at most maxRest. Reports that
	// arrive meanwhile share the next one. So a small fleet is booked at once, and a large one leaves the store to others
	// for most of the time.
	restFactor = 10
	maxRest    = 3 * time.Second
	// batchSize is how many sessions a transaction takes before the next one is begun: other writers wait for it.
	batchSize = 10_000
	// maxBatches bounds those that wait. Agents send again what is refused.
	maxBatches = 100
	// bookTime limits a transaction.
	bookTime = 10 * time.Second
)

// ErrBusy refuses a report while too many others wait for the store.
var ErrBusy = errors.New("too many reports of usage wait for the store")

// Writer saves the reports of many agents in shared transactions.
type Writer struct {
	store  Store
	booked func(Outcome)
	wake   chan struct{}

	mu      sync.Mutex // guards what follows
	waiting []*batch
	stopped error
}

type batch struct {
	sessions []Session
	done     chan struct{}
	err      error
}

// NewWriter returns a writer that calls booked after each transaction, once it runs.
func NewWriter(s Store, booked func(Outcome)) *Writer {
	return &Writer{store: s, booked: booked, wake: make(chan struct{}, 1)}
}

// Write returns when the reports are saved, or have failed. If ctx ends first, they may still be saved.
func (w *Writer) Write(ctx context.Context, sessions []Session) error {
	b, err := w.join(sessions)
	if err != nil {
		return err
	}
	select {
	case w.wake <- struct{}{}:
	default:
	}
	select {
	case <-b.done:
		return b.err
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (w *Writer) join(sessions []Session) (*batch, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.stopped != nil {
		return nil, w.stopped
	}
	if n := len(w.waiting); n == 0 || len(w.waiting[n-1].sessions) >= batchSize {
		if n == maxBatches {
			return nil, ErrBusy
		}
		w.waiting = append(w.waiting, &batch{done: make(chan struct{})})
	}
	b := w.waiting[len(w.waiting)-1]
	b.sessions = append(b.sessions, sessions...)
	return b, nil
}

// take returns the batches that wait. If stopped is not nil, there will be no more.
func (w *Writer) take(stopped error) (all []*batch) {
	w.mu.Lock()
	defer w.mu.Unlock()
	all, w.waiting, w.stopped = w.waiting, nil, stopped
	return all
}

// Run saves reports until ctx ends. Those that wait then fail.
func (w *Writer) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		select {
		case <-w.wake:
		case <-ctx.Done():
			continue
		}
		began := time.Now()
		for _, b := range w.take(nil) {
			w.book(ctx, b)
		}
		_ = timing.Sleep(ctx, min(restFactor*time.Since(began), maxRest)) // the loop looks at ctx
	}
	for _, b := range w.take(ctx.Err()) {
		b.err = ctx.Err()
		close(b.done)
	}
	return context.Cause(ctx)
}

func (w *Writer) book(ctx context.Context, b *batch) {
	defer close(b.done)
	ctx, cancel := context.WithTimeout(ctx, bookTime)
	defer cancel()
	var outcome Outcome
	if outcome, b.err = w.store.Book(ctx, b.sessions); b.err == nil {
		w.booked(outcome)
	}
}

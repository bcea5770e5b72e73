package ledger

import (
	"context"
	"errors"
	"slices"
	"strings"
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
	Excess int // reports that were ignored, because they exceed their [Allowance]
	// Exceeded is the id of the last relay that sent such a report.
	Exceeded string
}

const (
	// After a transaction the writer rests restFactor times as long as that took, but at most maxRest. Reports that
	// arrive meanwhile share the next one. So a small fleet is booked at once, and a large one leaves the store to others
	// for most of the time.
	restFactor = 10
	maxRest    = 3 * time.Second
	// batchSize is about how many readings a transaction takes: other writers wait for it.
	batchSize = 10_000
	// maxWaiting bounds the sessions that wait. Agents send again what is refused.
	maxWaiting = 1_000_000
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

	mu       sync.Mutex // guards what follows
	waiting  []report
	sessions int // in waiting
	stopped  error
}

// report has the sessions of one relay; at least one.
type report struct {
	sessions []Session
	readings int        // of them all
	done     chan error // has room for the result
}

// NewWriter returns a writer that calls booked after each transaction, once it runs.
func NewWriter(s Store, booked func(Outcome)) *Writer {
	return &Writer{store: s, booked: booked, wake: make(chan struct{}, 1)}
}

// Write returns when a relay's sessions are saved, or have failed. If ctx ends first, they may still be saved.
func (w *Writer) Write(ctx context.Context, sessions []Session) error {
	var pieces []report // after an outage a report has readings for many hours, too many for one transaction
	for rest := sessions; len(rest) > 0; {
		n, readings := 0, 0
		for ; n < len(rest) && readings < batchSize; n++ {
			readings += len(rest[n].Readings)
		}
		pieces, rest = append(pieces, report{rest[:n], readings, make(chan error, 1)}), rest[n:]
	}
	if err := w.add(pieces, len(sessions)); err != nil {
		return err
	}
	select {
	case w.wake <- struct{}{}:
	default:
	}
	for _, p := range pieces {
		select {
		case err := <-p.done:
			if err != nil {
				return err
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

func (w *Writer) add(reports []report, sessions int) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.stopped != nil {
		return w.stopped
	}
	if w.sessions+sessions > maxWaiting {
		return ErrBusy
	}
	w.waiting, w.sessions = append(w.waiting, reports...), w.sessions+sessions
	return nil
}

// take returns the reports that wait. If stopped is not nil, there will be no more.
func (w *Writer) take(stopped error) (all []report) {
	w.mu.Lock()
	defer w.mu.Unlock()
	all, w.waiting, w.sessions, w.stopped = w.waiting, nil, 0, stopped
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
		began, reports := time.Now(), w.take(nil)
		// The relays of a region add to the same sums, so each sum is written once if they share a transaction.
		slices.SortStableFunc(reports, func(a, b report) int { return strings.Compare(a.sessions[0].Region, b.sessions[0].Region) })
		for len(reports) > 0 {
			reports = w.book(ctx, reports)
		}
		_ = timing.Sleep(ctx, min(restFactor*time.Since(began), maxRest)) // the loop looks at ctx
	}
	for _, r := range w.take(ctx.Err()) {
		r.done <- ctx.Err()
	}
	return context.Cause(ctx)
}

// book saves the first reports in one transaction, and returns the others.
func (w *Writer) book(ctx context.Context, reports []report) []report {
	var sessions []Session
	n := 0
	for readings := 0; n < len(reports) && readings < batchSize; n++ {
		sessions, readings = append(sessions, reports[n].sessions...), readings+reports[n].readings
	}
	ctx, cancel := context.WithTimeout(ctx, bookTime)
	defer cancel()
	outcome, err := w.store.Book(ctx, sessions)
	if err == nil {
		w.booked(outcome)
	}
	for _, r := range reports[:n] {
		r.done <- err
	}
	return reports[n:]
}

// Package tasklog logs the failures of tasks that an agent or a service repeats, and says when to try again.
package tasklog

import (
	"log/slog"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/internal/logging"
	"github.com/moqmesh/moqmesh/internal/throttle"
)

// Log logs a failure when it begins, when its error changes (at most once a minute), and when it ends.
type Log struct {
	Logger *slog.Logger
	lines  throttle.Lines

	mu    sync.Mutex         // guards works
	works map[operation]bool // by its last result
}

// operation is something that a program does again and again, by the arguments of Note.
type operation struct{ failure, source string }

// New returns a Log that writes to log.
func New(log *slog.Logger) *Log {
	return &Log{Logger: log, works: make(map[operation]bool), lines: throttle.Lines{Every: throttle.Once, Change: time.Minute}}
}

// Note records the result of an operation. failure is a constant message for the case that it failed, source the file
// or address.
func (f *Log) Note(failure, source string, err error) {
	f.mu.Lock()
	f.works[operation{failure, source}] = err == nil
	f.mu.Unlock()
	key := failure + " " + source
	if err == nil {
		if f.lines.Clear(key) {
			f.Logger.Info("works again", "reason", failure, "source", source)
		}
		return
	}
	if _, ok := f.lines.Allow(time.Now(), key, logging.Steady(err.Error())); ok {
		f.Logger.Warn(failure, "source", source, "err", err)
	}
}

// Count returns how many operations failed last time, and whether the one with this failure works with any source.
func (f *Log) Count(failure string) (failing int, works bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for op, ok := range f.works {
		works = works || ok && op.failure == failure
		if !ok {
			failing++
		}
	}
	return failing, works
}

// LongestWait is the longest backoff for anything that is not urgent.
const LongestWait = 10 * time.Second

// RetryAfter returns the backoff after a number of consecutive failures, from a second to LongestWait.
func RetryAfter(failures int) time.Duration {
	return backoff.Jitter(backoff.After(failures, time.Second, LongestWait))
}

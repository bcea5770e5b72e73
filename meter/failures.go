package meter

import (
	"log/slog"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/internal/logging"
	"github.com/moqmesh/moqmesh/internal/throttle"
)

// failureLog logs a failure when it begins, when its error changes (at most once a minute), and when it ends.
type failureLog struct {
	log   *slog.Logger
	lines throttle.Lines

	mu    sync.Mutex         // guards works
	works map[operation]bool // by its last result
}

// operation is something that an agent does again and again, by the arguments of note.
type operation struct{ failure, source string }

func newFailureLog(log *slog.Logger) *failureLog {
	return &failureLog{log: log, works: make(map[operation]bool), lines: throttle.Lines{Every: throttle.Once, Change: time.Minute}}
}

// note records the result of an operation. failure is a constant message for the case that it failed, source the file
// or address.
func (f *failureLog) note(failure, source string, err error) {
	f.mu.Lock()
	f.works[operation{failure, source}] = err == nil
	f.mu.Unlock()
	key := failure + " " + source
	if err == nil {
		if f.lines.Clear(key) {
			f.log.Info("works again", "reason", failure, "source", source)
		}
		return
	}
	if _, ok := f.lines.Allow(time.Now(), key, logging.Steady(err.Error())); ok {
		f.log.Warn(failure, "source", source, "err", err)
	}
}

// count returns how many operations failed last time, and whether the one with this failure works with any source.
func (f *failureLog) count(failure string) (failing int, works bool) {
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

// longestWait is the longest backoff for anything that is not urgent.
const longestWait = 10 * time.Second

// retryAfter returns the backoff after a number of consecutive failures, from half a period to longestWait.
func retryAfter(failures int) time.Duration {
	return backoff.Jitter(backoff.After(failures, period/2, longestWait))
}

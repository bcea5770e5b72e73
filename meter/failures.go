package meter

import (
	"log/slog"
	"time"

	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/internal/logging"
	"github.com/moqmesh/moqmesh/internal/throttle"
)

// failureLog logs a failure when it begins, when its error changes (at most once a minute), and when it ends.
type failureLog struct {
	log   *slog.Logger
	lines throttle.Lines
}

func newFailureLog(log *slog.Logger) *failureLog {
	return &failureLog{log: log, lines: throttle.Lines{Every: throttle.Once, Change: time.Minute}}
}

// note records the result of an operation. failure is a constant message for the case that it failed, source the file
// or address.
func (f *failureLog) note(failure, source string, err error) {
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

// longestWait is the longest backoff for anything that is not urgent.
const longestWait = 10 * time.Second

// retryAfter returns the backoff after a number of consecutive failures, from half a period to longestWait.
func retryAfter(failures int) time.Duration {
	return backoff.Jitter(backoff.After(failures, period/2, longestWait))
}

package quality

import (
	"log/slog"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/evidence"
)

// Refusal is why evidence was not kept.
type Refusal string

// The refusals.
const (
	Invalid   Refusal = "invalid"    // malformed, expired, or not for its sender to report
	Backlog   Refusal = "backlog"    // too much waits for the store
	RowFull   Refusal = "row_full"   // a viewer, or a node within an hour, has too many series
	StoreFull Refusal = "store_full" // the stream or its account has used up its room
)

// Refusals lists all refusals.
var Refusals = []Refusal{Invalid, Backlog, RowFull, StoreFull}

// Config has what a [Recorder] needs.
type Config struct {
	Store   store.Evidence
	Refused func(why Refusal, series int)
	Log     *slog.Logger
}

// Recorder takes evidence and saves it in the background. It is safe for concurrent use.
type Recorder struct {
	cfg     Config
	backlog *backlog
}

// NewRecorder returns a recorder that saves nothing until it runs.
func NewRecorder(cfg Config) *Recorder {
	return &Recorder{cfg: cfg, backlog: newBacklog(maxWaiting)}
}

// Add takes a new part of a series about a stream of an account. It only touches memory, and does not keep s. The times of the
// samples are by the clock of now, and a series of a viewer needs a subject. A part that is not kept is counted.
func (r *Recorder) Add(now time.Time, scope, stream string, s evidence.Series) (kept bool) {
	s, ok := checked(now, s)
	if !ok {
		r.cfg.Refused(Invalid, 1)
		return false
	}
	if s.Observer.OfViewer() {
		return r.queue(rowKey{scope: scope, stream: stream, subject: s.Subject}, s)
	}
	key := rowKey{scope: scope, stream: stream, node: s.Node, hourMs: hourOf(now.UnixMilli())}
	if len(s.Samples) == 0 {
		return r.queue(key, s)
	}
	kept = true
	for rest := s.Samples; len(rest) > 0; {
		key.hourMs = hourOf(rest[0].From)
		n := 1
		for n < len(rest) && hourOf(rest[n].From) == key.hourMs {
			n++
		}
		part := s
		part.Samples, rest = rest[:n], rest[n:]
		part.Ended = s.Ended && len(rest) == 0
		kept = r.queue(key, part) && kept
	}
	return kept
}

func (r *Recorder) queue(key rowKey, part evidence.Series) bool {
	kept, dropped := r.backlog.add(key, part)
	if !kept {
		r.cfg.Refused(Backlog, 1)
	}
	if dropped > 0 {
		r.cfg.Refused(RowFull, dropped)
	}
	return kept
}

// hourOf returns the start of the hour that has a time, both in Unix milliseconds.
func hourOf(ms int64) int64 { return ms - ms%time.Hour.Milliseconds() }

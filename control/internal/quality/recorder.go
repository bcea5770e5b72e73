package quality

import (
	"log/slog"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/internal/throttle"
)

// Refusal is why evidence was not kept.
type Refusal string

// The refusals.
const (
	Invalid   Refusal = "invalid"    // malformed, expired, or not for its sender to report
	Backlog   Refusal = "backlog"    // too much waits for the store
	RowFull   Refusal = "row_full"   // a viewer, or a node within an hour, has too many series
	StoreFull Refusal = "store_full" // a row was evicted before its time
)

// Refusals lists all refusals.
var Refusals = []Refusal{Invalid, Backlog, RowFull, StoreFull}

// Config has what a [Recorder] needs.
type Config struct {
	Store    store.Evidence
	MaxBytes int64 // of all evidence in the store
	Refused  func(why Refusal, series int)
	Log      *slog.Logger
}

// Recorder takes evidence and saves it in the background. It is safe for concurrent use.
type Recorder struct {
	cfg     Config
	backlog *backlog
	rooms   [store.Rooms]int64
	warned  throttle.Lines
	chores  chores // used only by Run
}

// NewRecorder returns a recorder that saves nothing until it runs.
func NewRecorder(cfg Config) *Recorder {
	return &Recorder{cfg: cfg, backlog: newBacklog(maxWaiting), rooms: roomsOf(cfg.MaxBytes), warned: throttle.Lines{Every: time.Hour}}
}

// Add takes a new part of a series about a stream of an account. It only touches memory, and does not keep s. The times of the
// samples are by the clock of now, and a series of a viewer needs a subject. A part that is not kept is counted.
func (r *Recorder) Add(now time.Time, scope, stream string, s evidence.Series) (kept bool) {
	s, ok := checked(now, s)
	if !ok {
		r.refuse(now, Invalid, 1)
		return false
	}
	if s.Observer.OfViewer() {
		return r.queue(now, rowKey{scope: scope, stream: stream, subject: s.Subject}, s)
	}
	key := rowKey{scope: scope, stream: stream, node: s.Node, hourMs: hourOf(now.UnixMilli())}
	if len(s.Samples) == 0 {
		return r.queue(now, key, s)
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
		kept = r.queue(now, key, part) && kept
	}
	return kept
}

func (r *Recorder) queue(now time.Time, key rowKey, part evidence.Series) bool {
	kept, dropped := r.backlog.add(key, part)
	if !kept {
		r.refuse(now, Backlog, 1)
	}
	if dropped > 0 {
		r.refuse(now, RowFull, dropped)
	}
	return kept
}

// refuse counts series that were not kept, and logs when the store is the reason. Anybody can cause the other refusals.
func (r *Recorder) refuse(now time.Time, why Refusal, series int) {
	r.cfg.Refused(why, series)
	if why != Backlog && why != StoreFull {
		return
	}
	if _, ok := r.warned.Allow(now, string(why), ""); ok {
		r.cfg.Log.Warn("some measurements of streams and viewers are not kept", "reason", string(why))
	}
}

// hourOf returns the start of the hour that has a time, both in Unix milliseconds.
func hourOf(ms int64) int64 { return ms - ms%time.Hour.Milliseconds() }

package usageupload

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/tasklog"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/internal/usage/usagewire"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

const (
	// runningPeriod is how often the list of open sessions is checked for a new version.
	runningPeriod = 500 * time.Millisecond
	// maxRunningBody is the size at which a report of open sessions is split; the API takes 8 MiB.
	maxRunningBody = 4 << 20
	// smallRunningBody takes its place once a proxy has refused a report: by default nginx takes 1 MiB.
	smallRunningBody = maxRead
)

// errNoRunningMeter is the answer of an API that is older than the running meter.
var errNoRunningMeter = errors.New("the API is too old to take them; sessions are billed when they end")

// runningReporter uploads the list of open sessions and links. The figures are totals, so a report that is lost
// or repeated does no harm, and nothing has to be remembered on disk.
type runningReporter struct {
	send     Send
	log      string // name of the session log
	failures *tasklog.Log

	small  bool                 // reports are split at smallRunningBody
	file   fs.FileInfo          // the version that was uploaded last
	stored map[string]time.Time // up to when the API has each record, by id
}

// run uploads each new version of the list until ctx ends.
func (r *runningReporter) run(ctx context.Context) error {
	for failed := 0; ; {
		err := r.round(ctx)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		r.failures.Note("open sessions not uploaded", sessionlog.OpenFile(r.log), err)
		wait := runningPeriod
		if failed++; err != nil {
			wait = tasklog.RetryAfter(failed)
		} else {
			failed = 0
		}
		if timing.Sleep(ctx, wait) != nil {
			return context.Cause(ctx)
		}
	}
}

func (r *runningReporter) round(ctx context.Context) error {
	file, err := os.Stat(sessionlog.OpenFile(r.log))
	if errors.Is(err, fs.ErrNotExist) { // an older relay, or one that has not started
		return nil
	} else if err != nil {
		return err
	}
	if r.file != nil && file.ModTime().Equal(r.file.ModTime()) && os.SameFile(file, r.file) {
		return nil
	}
	records, _, err := sessionlog.ReadOpen(r.log) // the next version makes up for damaged lines
	if err != nil {
		return err
	}
	if err := r.upload(ctx, records); err != nil {
		return err
	}
	r.file, r.stored = file, make(map[string]time.Time, len(records))
	for _, rec := range records {
		r.stored[rec.ID] = rec.At
	}
	return nil
}

// upload sends what the API does not have yet, in as many reports as it takes.
func (r *runningReporter) upload(ctx context.Context, records []sessionlog.Record) error {
	var batch []json.RawMessage
	size, limit := 0, maxRunningBody
	if r.small {
		limit = smallRunningBody
	}
	for i, rec := range records {
		if stored := r.stored[rec.ID]; !rec.At.Equal(stored) {
			line, err := json.Marshal(usagewire.OpenSessionOf(rec, stored))
			if err != nil {
				return fmt.Errorf("encode usage: %w", err)
			}
			batch, size = append(batch, line), size+len(line)
		}
		if size < limit && i < len(records)-1 || size == 0 {
			continue
		}
		err := r.send(ctx, batch)
		if refusal, ok := errors.AsType[controlapi.Problem](err); ok {
			if refusal.Status == http.StatusNotFound {
				return errNoRunningMeter
			}
			r.small = r.small || refusal.Status == http.StatusRequestEntityTooLarge
		}
		if err != nil {
			return err
		}
		batch, size = nil, 0
	}
	return nil
}

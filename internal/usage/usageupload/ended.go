package usageupload

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"os"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/fsutil"
	"github.com/moqmesh/moqmesh/internal/tasklog"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/internal/usage/usagerecord"
)

// reporter uploads the session log: each record at least once.
type reporter struct {
	send       Send
	tail       tail
	offsetFile string
	failures   *tasklog.Log
	log        *slog.Logger

	at     position
	limit  int // records in a report; reduced after a rejection
	failed int // consecutive failures
}

// run uploads records until ctx ends.
func (r *reporter) run(ctx context.Context) error {
	for {
		wait := period
		more, err := r.round(ctx)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		r.failures.Note(NotUploaded, r.tail.name, err)
		if r.failed++; err != nil {
			wait = tasklog.RetryAfter(r.failed)
		} else {
			r.failed = 0
		}
		if !more && timing.Sleep(ctx, wait) != nil {
			return context.Cause(ctx)
		}
	}
}

// recall loads the position of an earlier process. Without one it starts with the oldest record.
func (r *reporter) recall() {
	r.limit = MaxRecords
	text, err := os.ReadFile(r.offsetFile)
	if err != nil || json.Unmarshal(text, &r.at) != nil {
		r.at = position{}
	}
}

// round uploads one batch. more means that another one may follow at once.
func (r *reporter) round(ctx context.Context) (more bool, err error) {
	b, err := r.tail.read(r.at, r.limit)
	if err != nil {
		return false, err
	}
	if b.missed { // the position stays until the API knows, so the next round finds the same
		if err := r.reportLoss(ctx, logDeleted); err != nil {
			return false, err
		}
		r.log.Warn(logDeleted, "source", r.tail.name)
	}
	if b.skipped > 0 {
		r.log.Warn("skipped invalid lines of the session log", "source", r.tail.name, "skipped", b.skipped)
	}
	if len(b.records) > 0 {
		if err := r.send(ctx, b.records); err != nil {
			return r.refused(ctx, b, err)
		}
		r.limit = min(2*r.limit, MaxRecords)
	}
	r.advance(b.to)
	return len(b.records) > 0, nil
}

// refused handles a failed report. If the API rejects its content, smaller reports follow until the invalid record is
// alone and can be skipped.
func (r *reporter) refused(ctx context.Context, b batch, err error) (more bool, _ error) {
	r.advance(b.from) // the position has to name the file that waits, or its deletion would go unnoticed
	if !rejectsContent(err) {
		return false, err
	}
	if len(b.records) > 1 {
		r.limit = len(b.records) / 2
		return true, nil
	}
	if err := r.reportLoss(ctx, "the API rejected a session record"); err != nil {
		return false, err
	}
	r.log.Error("the API rejected a session record; skipping it", "source", r.tail.name, "err", err)
	r.advance(b.to)
	return true, nil
}

// rejectsContent reports whether an error says that the API will never take a report.
func rejectsContent(err error) bool {
	refusal, _ := errors.AsType[controlapi.Problem](err)
	return refusal.Status == http.StatusBadRequest || refusal.Status == http.StatusRequestEntityTooLarge ||
		refusal.Status == http.StatusUnprocessableEntity
}

const logDeleted = "a session log was deleted before it was read completely"

// reportLoss tells the API that records will never arrive, so that it alerts the operators.
func (r *reporter) reportLoss(ctx context.Context, why string) error {
	err := r.send(ctx, []usagerecord.Record{{ID: "lost-" + rand.Text(), At: time.Now().UTC(), Kind: usagerecord.Lost, Reason: why}})
	if rejectsContent(err) { // it must not hold up the records that follow
		return nil
	}
	return err
}

// advance saves the position. If that fails, it applies to this process only.
func (r *reporter) advance(to position) {
	if to == r.at {
		return
	}
	r.at = to
	text, err := json.Marshal(to)
	if err == nil {
		err = fsutil.WriteFile(r.offsetFile, text, fsutil.Options{Mode: 0o600, Preserve: true})
	}
	r.failures.Note("offset not written", r.offsetFile, err)
}

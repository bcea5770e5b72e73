package store

import (
	"context"
	"database/sql"
	"maps"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/webhook"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/share"
)

// maxReadyAge is how long after its end a run that the store has never seen is still announced. An archive that joins with
// months of recordings must not flood the webhooks.
const maxReadyAge = 24 * time.Hour

// justEnded returns, by id, the runs of a report whose end no archive has reported before. Call it before they are saved.
func (s Inventory) justEnded(ctx context.Context, tx *sql.Tx, r apitypes.ArchiveReport, runs []apitypes.ReportedRun) (map[string]apitypes.ReportedRun, error) {
	ended := make(map[string]apitypes.ReportedRun)
	for _, run := range runs {
		if !run.Live && run.Bytes > 0 {
			ended[run.ID] = run
		}
	}
	if len(ended) == 0 {
		return nil, nil
	}
	wasLive := make(map[string]bool)
	among, arg := s.db.among("id", slices.Collect(maps.Keys(ended)))
	_, err := list(ctx, tx, func(scan func(...any) error) (id string, err error) {
		var live bool
		err = scan(&id, &live)
		wasLive[id] = live
		return id, err
	}, `SELECT id, MIN(live) <> 0 FROM recordings WHERE `+among+` GROUP BY id`, arg)
	maps.DeleteFunc(ended, func(id string, run apitypes.ReportedRun) bool {
		live, known := wasLive[id]
		return known && !live || !known && r.Now.Sub(run.Last) > maxReadyAge
	})
	return ended, err
}

// announceReady queues an event for each of those runs, once they are saved, unless it is to be deleted.
func (s Inventory) announceReady(ctx context.Context, tx *sql.Tx, now time.Time, archive string, ended map[string]apitypes.ReportedRun) error {
	if len(ended) == 0 {
		return nil
	}
	among, arg := s.db.among("id", slices.Collect(maps.Keys(ended)))
	kept, err := list(ctx, tx, text, `SELECT id FROM recordings WHERE `+among+` AND archive = $2 AND ordered_by = '' ORDER BY last_ms, id`, arg, archive)
	if err != nil {
		return err
	}
	events := make([]webhook.Event, len(kept))
	for i, id := range kept {
		run := ended[id]
		scope, listed := share.Account(run.Broadcast), apitypes.ListedRecording{RunSummary: run.RunSummary, Archive: archive}
		if run.Owner.ID != scope {
			listed.Stream = run.Owner.ID
		}
		events[i] = webhook.NewEvent(apitypes.Event{Type: apitypes.RecordingReady, At: now, Scope: scope, Recording: &listed})
	}
	return Webhooks(s).publish(ctx, tx, events)
}

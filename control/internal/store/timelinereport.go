package store

import (
	"context"
	"database/sql"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/shows"
	"github.com/moqmesh/moqmesh/control/internal/webhook"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/share"
)

// This file saves what the reports of archives say about timelines.

// lockTimelines makes other changes of timelines wait until the transaction ends. Two archives can report the same show at once.
func lockTimelines(ctx context.Context, tx *sql.Tx) error {
	_, err := tx.ExecContext(ctx, `UPDATE revisions SET value = value WHERE name = 'timelines'`)
	return err
}

// reportedParts returns the parts of a run. If its archive reports no timelines, the run stands for one.
func reportedParts(run apitypes.ReportedRun) []apitypes.TimelinePart {
	if run.Timelines != nil {
		return run.Timelines
	}
	return []apitypes.TimelinePart{{Open: run.Live, First: run.First, Last: run.Last, DurationMs: run.Last.Sub(run.First).Milliseconds()}}
}

// timelinesOf returns the timelines in which an archive has parts of some recordings.
func (s Inventory) timelinesOf(ctx context.Context, tx *sql.Tx, archive string, recordings []string) ([]string, error) {
	among, arg := s.db.among("recording", recordings)
	return list(ctx, tx, text, `SELECT DISTINCT timeline FROM timeline_parts WHERE `+among+` AND archive = $2`, arg, archive)
}

// copyName is how an archive knows a timeline.
type copyName struct{ broadcast, name string }

// identify returns the API's id for each timeline that some runs of an archive name. A timeline keeps the id that it has. A new one
// gets that of another archive's copy if the two share a run, and otherwise one that follows from its name.
func (s Inventory) identify(ctx context.Context, tx *sql.Tx, archive string, runs []apitypes.ReportedRun) (map[copyName]string, error) {
	var names []string
	for _, run := range runs {
		for _, p := range run.Timelines {
			names = append(names, p.Name)
		}
	}
	ids, taken := make(map[copyName]string), make(map[string]bool)
	among, arg := s.db.among("name", names)
	_, err := list(ctx, tx, func(scan func(...any) error) (id string, err error) {
		var c copyName
		err = scan(&c.broadcast, &c.name, &id)
		ids[c] = id
		return id, err
	}, `SELECT DISTINCT broadcast, name, timeline FROM timeline_parts AS p JOIN recordings AS r ON r.id = p.recording AND r.archive = p.archive
		WHERE `+among+` AND p.archive = $2`, arg, archive)
	if err != nil {
		return nil, err
	}
	for _, run := range runs {
		for _, p := range run.Timelines {
			c := copyName{run.Broadcast, p.Name}
			if ids[c] != "" {
				continue
			}
			others, err := otherCopies(ctx, tx, archive, run.ID, p)
			if err != nil {
				return nil, err
			}
			if i := slices.IndexFunc(others, func(id string) bool { return !taken[id] }); i >= 0 {
				ids[c], taken[others[i]] = others[i], true
			}
		}
	}
	for _, run := range runs {
		for _, p := range run.Timelines {
			if c := (copyName{run.Broadcast, p.Name}); ids[c] == "" {
				ids[c] = replay.TimelineID(c.broadcast, c.name)
			}
		}
	}
	return ids, nil
}

// otherCopies returns the timelines in which other archives have a run, the closest to a part first. It leaves out those of which
// this archive has a copy already, since a clip can come from only one of its timelines.
func otherCopies(ctx context.Context, tx *sql.Tx, archive, recording string, p apitypes.TimelinePart) ([]string, error) {
	return list(ctx, tx, text, `SELECT timeline FROM timeline_parts AS p WHERE recording = $1 AND archive <> $2 AND name <> ''
		AND NOT EXISTS (SELECT 1 FROM timeline_parts AS own WHERE own.timeline = p.timeline AND own.archive = $2 AND own.name <> '')
		ORDER BY ABS(first_ms - $3), timeline`, recording, archive, toMs(p.First))
}

// saveParts replaces the parts of some runs, which have been saved, and adds the timelines that are new.
func (s Inventory) saveParts(ctx context.Context, tx *sql.Tx, archive string, archiveNow time.Time, runs []apitypes.ReportedRun) error {
	ids, err := s.identify(ctx, tx, archive, runs)
	if err != nil {
		return err
	}
	type row struct {
		scope, owner string
		began, last  int64
		news         bool // its end is to be announced
	}
	var parts [][]any
	timelines := make(map[string]row)
	for _, run := range runs {
		for _, p := range reportedParts(run) {
			id := ids[copyName{run.Broadcast, p.Name}]
			if p.Name == "" {
				id = "tl_" + strings.TrimPrefix(run.ID, "rc_")
			}
			parts = append(parts, []any{run.ID, archive, p.Name, id, flag(p.Open), toMs(p.First), toMs(p.Last), p.PositionMs, p.DurationMs, p.LeftOutMs})
			t, seen := timelines[id]
			if !seen || toMs(p.First) < t.began {
				t.scope, t.owner, t.began = share.Account(run.Broadcast), run.Owner.ID, max(toMs(p.First), 1)
			}
			// An archive that joins with months of recordings must not flood the webhooks.
			t.news = t.news || p.Name != "" && (p.Open || archiveNow.Sub(p.Last) <= maxReadyAge)
			t.last = max(t.last, toMs(p.Last))
			timelines[id] = t
		}
	}
	var rows [][]any
	for _, id := range slices.Sorted(maps.Keys(timelines)) {
		t := timelines[id]
		announced := max(t.last, 1)
		if t.news {
			announced = 0
		}
		rows = append(rows, []any{id, t.scope, t.owner, t.began, announced})
	}
	// The account is the owner until the store knows better. A timeline that was seen open is announced, however late its end comes.
	err = s.db.insertAll(ctx, tx, `timelines (id, scope, owner, began_ms, announced_ms, due)`, `ON CONFLICT (id) DO UPDATE SET due = 1,
		owner = CASE WHEN timelines.owner = timelines.scope THEN excluded.owner ELSE timelines.owner END,
		announced_ms = CASE WHEN timelines.announced_ms BETWEEN 1 AND excluded.announced_ms
			AND NOT EXISTS (SELECT 1 FROM timeline_parts WHERE timeline = timelines.id AND open = 1 AND name <> '')
			THEN excluded.announced_ms ELSE timelines.announced_ms END`, rows, `1`)
	if err != nil {
		return err
	}
	among, arg := s.db.among("recording", runIDs(runs))
	if _, err := tx.ExecContext(ctx, `DELETE FROM timeline_parts WHERE `+among+` AND archive = $2`, arg, archive); err != nil {
		return err
	}
	return s.db.insertAll(ctx, tx, `timeline_parts (recording, archive, name, timeline, open, first_ms, last_ms, position_ms, duration_ms, left_out_ms)`,
		`ON CONFLICT DO NOTHING`, parts)
}

func runIDs(runs []apitypes.ReportedRun) []string {
	ids := make([]string, len(runs))
	for i, run := range runs {
		ids[i] = run.ID
	}
	return ids
}

// inheritChoices closes those of some runs that have joined a closed timeline, and reports whether there were any.
func (s Inventory) inheritChoices(ctx context.Context, tx *sql.Tx, runs []apitypes.ReportedRun) (bool, error) {
	among, arg := s.db.among("recording", runIDs(runs))
	closed, err := affected(tx.ExecContext(ctx, `INSERT INTO recording_choices (id, stream, public, at_ms)
		SELECT recording, stream, public, at_ms FROM timeline_parts JOIN recording_choices ON recording_choices.id = timeline
		WHERE `+among+` AND public = 0 ON CONFLICT DO NOTHING`, arg))
	return closed > 0, err
}

// dropEmptyTimelines drops the timelines that meet a condition and have lost their last part.
func dropEmptyTimelines(ctx context.Context, tx *sql.Tx, where string, args ...any) error {
	_, err := tx.ExecContext(ctx, `DELETE FROM timelines WHERE `+where+` AND NOT EXISTS (SELECT 1 FROM timeline_parts WHERE timeline = timelines.id)`, args...)
	return err
}

// saveTimelines brings the timelines up to date after some runs were saved. before has those that the runs, and any that are gone,
// were part of. It reports whether a run has been closed to anonymous viewers.
func (s Inventory) saveTimelines(ctx context.Context, tx *sql.Tx, archive string, archiveNow time.Time, runs []apitypes.ReportedRun, before []string) (closed bool, err error) {
	among, arg := s.db.among("id", before)
	if _, err := tx.ExecContext(ctx, `UPDATE timelines SET due = 1 WHERE `+among, arg); err != nil { // an open part may be gone
		return false, err
	}
	if err := s.saveParts(ctx, tx, archive, archiveNow, runs); err != nil {
		return false, err
	}
	if err := dropEmptyTimelines(ctx, tx, among, arg); err != nil {
		return false, err
	}
	return s.inheritChoices(ctx, tx, runs)
}

// announceTimelines queues an event for each timeline of an archive that has ended. One that goes on only at another archive stays
// due, since that archive may fall silent before it reports the end.
func (s Inventory) announceTimelines(ctx context.Context, tx *sql.Tx, now time.Time, archive string) error {
	due, err := s.readShows(ctx, tx, now, `SELECT `+timelineColumns+` FROM timelines
		WHERE due = 1 AND EXISTS (SELECT 1 FROM timeline_parts WHERE timeline = timelines.id AND archive = $1) ORDER BY began_ms, id`, archive)
	if err != nil {
		return err
	}
	var settled []string
	var ready []shows.Show
	for _, v := range due {
		if v.State() == apitypes.TimelineEnded || !v.EndedSomewhere() {
			settled = append(settled, v.ID)
		}
		if shows.Ready(v.Timeline(), v.Announced) {
			ready = append(ready, v)
		}
	}
	among, arg := s.db.among("id", settled)
	if _, err := tx.ExecContext(ctx, `UPDATE timelines SET due = 0 WHERE `+among, arg); err != nil || len(ready) == 0 {
		return err
	}
	described, err := s.describe(ctx, tx, ready)
	if err != nil {
		return err
	}
	events := make([]webhook.Event, len(described))
	for i, t := range described {
		if _, err := tx.ExecContext(ctx, `UPDATE timelines SET announced_ms = $2 WHERE id = $1`, t.ID, toMs(t.Last)); err != nil {
			return err
		}
		events[i] = webhook.NewEvent(apitypes.Event{Type: apitypes.TimelineReady, At: now, Scope: ready[i].Scope, Timeline: &t})
	}
	return Webhooks(s).publish(ctx, tx, events)
}

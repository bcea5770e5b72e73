package store

import (
	"context"
	"database/sql"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/ownership"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/share"
)

const (
	// maxArchives bounds those that a store knows.
	maxArchives = 1000
	// seenEvery is how often a report without news is saved.
	seenEvery = time.Minute
	// silentAfter is how long after its last saved report an archive counts as down.
	silentAfter = 2 * seenEvery
)

// Report takes the report of an archive, and returns its orders. Repeating a report does no harm.
func (s Inventory) Report(ctx context.Context, now time.Time, archive string, r apitypes.ArchiveReport) (orders apitypes.ArchiveOrders, err error) {
	var seq, seen int64
	var applied uint64
	// An archive that returns to stale rows has to begin a new epoch.
	err = s.db.read.QueryRowContext(ctx, `SELECT seq, applied, seen_ms FROM archives WHERE id = $1 AND epoch = $2
		AND NOT EXISTS (SELECT 1 FROM recordings WHERE archive = $1 AND role = `+roleStale+` AND epoch = $2)`, archive, r.Epoch).Scan(&seq, &applied, &seen)
	if err != nil && !errors.Is(err, sql.ErrNoRows) {
		return orders, explain("read archive", err)
	}
	if seq < r.Seq {
		return orders, nil
	}
	orders.Seq, orders.Timelines = seq, true
	// The sequence number rises with these too, so that a store which has lost them asks for a new epoch.
	withdrawals, err := hasWithdrawalsFor(ctx, s.db.read, r.Withdrawals)
	if err != nil {
		return orders, explain("read withdrawals", err)
	}
	if len(r.Runs)+len(r.Gone) > 0 || withdrawals || r.Complete || r.Applied != applied || now.Sub(fromMs(seen)).Abs() >= seenEvery {
		orders.Seq++
		if orders.Owners, err = confirmOwners(ctx, s.db.read, now, r); err != nil {
			return orders, explain("find owners of recordings", err)
		}
		if err := s.db.change(ctx, "save report of archive", func(tx *sql.Tx) error { return s.save(ctx, tx, now, archive, r, orders) }); err != nil {
			return orders, err
		}
	}
	orders.Delete = make(map[string]string)
	_, err = list(ctx, s.db.read, func(scan func(...any) error) (id string, err error) {
		var by string
		err = scan(&id, &by)
		orders.Delete[id] = by
		return id, err
	}, `SELECT id, ordered_by FROM recordings WHERE archive = $1 AND ordered_by <> '' LIMIT $2`, archive, apitypes.MaxReported)
	return orders, explain("read orders to delete", err)
}

// confirmOwners decides whose the new runs of a report are. Those of an account that the store does not know stay undecided: it
// may be the wrong store.
func confirmOwners(ctx context.Context, q querier, now time.Time, r apitypes.ArchiveReport) (_ map[string]apitypes.RunOwner, err error) {
	var audited map[string][]ownership.Tenure
	if slices.ContainsFunc(r.Runs, func(run apitypes.ReportedRun) bool { return run.Owner.ID == "" }) {
		if audited, err = auditedTenures(ctx, q); err != nil {
			return nil, err
		}
	}
	owners, histories := make(map[string]apitypes.RunOwner), make(map[string]*ownership.History)
	for _, run := range r.Runs {
		if run.Owner.Began != 0 {
			continue
		}
		scope := share.Account(run.Broadcast)
		if _, read := histories[scope]; !read {
			if histories[scope], err = history(ctx, q, scope, audited[scope]); err != nil {
				return nil, err
			}
		}
		if h := histories[scope]; h != nil {
			owners[run.ID] = h.Confirm(scope, run.Broadcast, began(now, r, run), run.Owner)
		}
	}
	return owners, nil
}

// began returns the start of a run by our clock.
func began(now time.Time, r apitypes.ArchiveReport, run apitypes.ReportedRun) int64 {
	if run.Owner.ID == "" { // it is from an earlier release, and today's difference between the clocks says nothing about then
		return min(toMs(run.Started), toMs(now))
	}
	return toMs(now.Add(-max(r.Now.Sub(run.Started), 0)))
}

func (s Inventory) save(ctx context.Context, tx *sql.Tx, now time.Time, archive string, r apitypes.ArchiveReport, orders apitypes.ArchiveOrders) error {
	if err := room(ctx, tx, maxArchives, `SELECT COUNT(*) FROM archives WHERE id <> $1`, archive); err != nil {
		return err
	}
	var unheard bool
	if err := tx.QueryRowContext(ctx, `SELECT CAST($1 AS TEXT) IN (`+unheardArchives+`)`, archive).Scan(&unheard); err != nil {
		return err
	}
	_, err := tx.ExecContext(ctx, `INSERT INTO archives (id, host, epoch, seq, applied, seen_ms) VALUES ($1, $2, $3, $4, $5, $6)
		ON CONFLICT (id) DO UPDATE SET host = excluded.host, epoch = excluded.epoch, seq = excluded.seq, applied = excluded.applied, seen_ms = excluded.seen_ms`,
		archive, r.Host, r.Epoch, orders.Seq, int64(r.Applied), toMs(now))
	if err != nil {
		return err
	}
	if err := lockTimelines(ctx, tx); err != nil {
		return err
	}
	if err := s.standIn(ctx, tx, now, archive, r.Twins); err != nil {
		return err
	}
	runs := withOwners(now, r, orders.Owners)
	gone, err := goneRuns(ctx, tx, archive, r, runs)
	if err != nil {
		return err
	}
	timelines, err := s.timelinesOf(ctx, tx, archive, append(runIDs(runs), gone...))
	if err != nil {
		return err
	}
	among, arg := s.db.among("id", gone)
	if _, err := tx.ExecContext(ctx, `DELETE FROM recordings WHERE `+among+` AND archive = $2`, arg, archive); err != nil {
		return err
	}
	ended, err := s.justEnded(ctx, tx, r, runs)
	if err != nil {
		return err
	}
	revise, err := s.changesAccess(ctx, tx, archive, runs)
	if err != nil {
		return err
	}
	revise = revise || unheard
	outgrown, err := s.closeOutgrown(ctx, tx, now, archive, runs)
	if err != nil {
		return err
	}
	if err := s.saveRuns(ctx, tx, archive, r.Epoch, runs); err != nil {
		return err
	}
	closed, err := s.saveTimelines(ctx, tx, archive, r.Now, runs, timelines)
	if err != nil {
		return err
	}
	if err := s.announceReady(ctx, tx, now, archive, ended); err != nil {
		return err
	}
	if r.Complete || len(r.Runs)+len(r.Gone) < apitypes.MaxReported { // otherwise the next report may have more runs of a timeline
		if err := s.announceTimelines(ctx, tx, now, archive); err != nil {
			return err
		}
	}
	if revise || closed || outgrown > 0 {
		return reviseAccess(ctx, tx, now)
	}
	return nil
}

// goneRuns returns the runs that an archive no longer has: those that a report says so of, and those that a whole epoch has not
// named. runs are those of the report.
func goneRuns(ctx context.Context, tx *sql.Tx, archive string, r apitypes.ArchiveReport, runs []apitypes.ReportedRun) ([]string, error) {
	if !r.Complete {
		return r.Gone, nil
	}
	unnamed, err := list(ctx, tx, text, `SELECT id FROM recordings WHERE archive = $1 AND epoch <> $2`, archive, r.Epoch)
	named := runIDs(runs)
	slices.Sort(named)
	return append(slices.DeleteFunc(unnamed, func(id string) bool {
		_, found := slices.BinarySearch(named, id)
		return found
	}), r.Gone...), err
}

// withOwners returns the runs of a report that belong to an account, each with an owner. Those of an unknown account, such as
// one that an earlier release has deleted, are listed too, so that an operator can delete them.
func withOwners(now time.Time, r apitypes.ArchiveReport, confirmed map[string]apitypes.RunOwner) (runs []apitypes.ReportedRun) {
	const maxScope = 200
	for _, run := range r.Runs {
		scope := share.Account(run.Broadcast)
		if owner, ok := confirmed[run.ID]; ok {
			run.Owner = owner
		} else if run.Owner.Began == 0 {
			run.Owner.ID, run.Owner.Began = scope, max(began(now, r, run), 1)
		}
		if strings.HasPrefix(scope, apitypes.ScopePrefix) && len(scope) <= maxScope {
			runs = append(runs, run)
		}
	}
	return runs
}

// saveRuns adds or updates runs, and marks those that an order covers.
func (s Inventory) saveRuns(ctx context.Context, tx *sql.Tx, archive, epoch string, runs []apitypes.ReportedRun) error {
	var all []string
	for _, run := range runs {
		all = append(all, targets(run)...)
	}
	orders := make(map[string]ownership.Order)
	among, arg := s.db.among("target", all)
	_, err := list(ctx, tx, func(scan func(...any) error) (target string, err error) {
		var o ownership.Order
		err = scan(&target, &o.At, &o.Rev, &o.By)
		orders[target] = o
		return target, err
	}, `SELECT target, at_ms, routes_rev, ordered_by FROM deletion_orders WHERE `+among, arg)
	if err != nil {
		return err
	}
	rows := make([][]any, len(runs))
	for i, run := range runs {
		by := ""
		for _, target := range targets(run) {
			if o := orders[target]; o.Covers(run.Owner) {
				by = o.By
			}
		}
		rows[i] = []any{run.ID, archive, epoch, share.Account(run.Broadcast), run.Owner.ID, run.Broadcast, run.Run, run.Owner.Began,
			flag(run.Live), toMs(run.First), toMs(run.Last), run.Bytes, by, flag(run.OfTwin)}
	}
	return s.db.insertAll(ctx, tx, `recordings (id, archive, epoch, scope, owner, broadcast, run, began_ms, live, first_ms, last_ms, bytes, ordered_by, role)`,
		`ON CONFLICT (id, archive) DO UPDATE SET epoch = excluded.epoch, owner = excluded.owner, live = excluded.live, first_ms = excluded.first_ms,
		last_ms = excluded.last_ms, bytes = excluded.bytes, role = excluded.role,
		ordered_by = COALESCE(NULLIF(recordings.ordered_by, ''), excluded.ordered_by)`, rows)
}

// targets returns the ids by which an order can name a run.
func targets(run apitypes.ReportedRun) []string {
	ids := []string{share.Account(run.Broadcast), run.Owner.ID, run.ID}
	if len(run.Timelines) == 1 { // otherwise it has media of a show that is to stay
		ids = append(ids, replay.TimelineID(run.Broadcast, run.Timelines[0].Name))
	}
	return ids
}

package store

import (
	"context"
	"database/sql"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// Inventory is the part of a store that knows the archives, their recordings, and the orders to delete those.
type Inventory struct{ db *database }

// Inventory returns that part.
func (s *Store) Inventory() Inventory { return Inventory{s.database} }

// Recordings returns up to limit recordings of an account, starting behind the Next of an earlier page. of is "", or the id of the
// stream or timeline to which they belong.
func (s Inventory) Recordings(ctx context.Context, scope, of, after string, limit int) (apitypes.RecordingPage, error) {
	cursor := append(strings.SplitN(after, ".", 3), "", "")
	began, _ := strconv.ParseInt(cursor[0], 10, 64) // 0 = from the start
	where, args := `scope = $5`, []any{began, cursor[1], cursor[2], limit, scope}
	switch { // "|| ''" keeps the index of scopes from being used
	case strings.HasPrefix(of, "tl_"):
		where, args = `scope || '' = $5 AND id IN (SELECT recording FROM timeline_parts WHERE timeline = $6)`, append(args, of)
	case of != "":
		where, args = `scope || '' = $5 AND owner = $6`, append(args, of)
	}
	all, err := list(ctx, s.db.read, func(scan func(...any) error) (r apitypes.ListedRecording, err error) {
		var first, last, leftOut int64
		err = scan(&r.ID, &r.Archive, &r.Stream, &r.Broadcast, &r.Run, &began, &r.Live, &first, &last, &r.Bytes, &r.Deleting, &leftOut)
		r.First, r.Last, r.LeftOut = fromMs(first), fromMs(last), float64(leftOut)/1000
		return r, err
	}, `SELECT id, archive, CASE WHEN owner = scope THEN '' ELSE owner END, broadcast, run, began_ms, live <> 0, first_ms, last_ms, bytes, ordered_by <> '',
			(SELECT COALESCE(MAX(p.left_out_ms), 0) FROM timeline_parts AS p WHERE p.recording = recordings.id AND p.archive = recordings.archive)
		FROM recordings WHERE (began_ms, id, archive) > ($1, $2, $3) AND `+storedOnce+` AND `+where+` ORDER BY began_ms, id, archive LIMIT $4`, args...)
	if err == nil {
		err = s.markPublic(ctx, all)
	}
	page := apitypes.RecordingPage{Recordings: append([]apitypes.ListedRecording{}, all...)}
	if len(all) == limit {
		page.Next = fmt.Sprintf("%d.%s.%s", began, all[limit-1].ID, all[limit-1].Archive)
	}
	return page, explain("list recordings", err)
}

// Locate returns the names of a recording, whether it is live, and the archives that have it. ErrNotFound: none has, or it is being deleted.
func (s Inventory) Locate(ctx context.Context, id string) (r apitypes.ListedRecording, archives []string, err error) {
	archives, err = list(ctx, s.db.read, func(scan func(...any) error) (archive string, err error) {
		var live bool
		var first, last int64
		err = scan(&archive, &r.Stream, &r.Broadcast, &r.Run, &live, &first, &last)
		r.Live, r.First, r.Last = r.Live || live, fromMs(first), fromMs(last)
		return archive, err
	}, `SELECT archive, CASE WHEN owner = scope THEN '' ELSE owner END, broadcast, run, live <> 0, first_ms, last_ms
		FROM recordings WHERE id = $1 AND ordered_by = '' AND `+notStale, id)
	if err == nil && len(archives) == 0 {
		err = ErrNotFound
	}
	return r, archives, explain("find recording", err)
}

// Recorded says which of some streams have a live run at an archive that still reports, and is not known to have stopped.
func (s Inventory) Recorded(ctx context.Context, now time.Time, stopped map[string]bool, streams ...string) (map[string]bool, error) {
	recorded := make(map[string]bool)
	among, arg := s.db.among("owner", streams)
	_, err := list(ctx, s.db.read, func(scan func(...any) error) (stream string, err error) {
		var archive string
		err = scan(&stream, &archive)
		recorded[stream] = recorded[stream] || !stopped[archive]
		return stream, err
	}, `SELECT owner, archive FROM recordings JOIN archives ON archives.id = archive WHERE `+among+` AND live = 1 AND seen_ms > $2 AND role = `+roleOwn,
		arg, toMs(now.Add(-silentAfter)))
	return recorded, explain("read recordings", err)
}

// ScopeOf returns the account of a recording, timeline, stream or account by its id, also if that has been deleted; or ErrNotFound.
func (s Inventory) ScopeOf(ctx context.Context, id string) (scope string, err error) {
	err = s.db.read.QueryRowContext(ctx, `SELECT scope FROM streams WHERE id = $1 UNION ALL SELECT scope FROM deleted_streams WHERE id = $1
		UNION ALL SELECT scope FROM accounts WHERE scope = $1 UNION ALL SELECT scope FROM deleted_accounts WHERE scope = $1
		UNION ALL SELECT scope FROM timelines WHERE id = $1
		UNION ALL SELECT scope FROM recordings WHERE id = $1 OR owner = $1 OR scope = $1 LIMIT 1`, id).Scan(&scope)
	return scope, explain("find owner", err)
}

// CountRuns returns how many runs a stream or an account has that are not being deleted.
func (s Inventory) CountRuns(ctx context.Context, owner string) (n int64, err error) {
	err = s.db.read.QueryRowContext(ctx, `SELECT COUNT(DISTINCT id) FROM recordings WHERE (owner = $1 OR scope = $1) AND ordered_by = ''`, owner).Scan(&n)
	return n, explain("count recordings", err)
}

// OrderDeletion has archives delete a recording, or those that a stream or account has begun so far. target is the id of either.
func (s Inventory) OrderDeletion(ctx context.Context, now time.Time, target, by string) (d apitypes.DeletedRecordings, err error) {
	err = s.db.change(ctx, "delete recordings", func(tx *sql.Tx) error {
		if err := beginOrder(ctx, tx, now); err != nil {
			return err
		}
		if err := saveOrder(ctx, tx, now, target, by); err != nil {
			return err
		}
		d, err = markForDeletion(ctx, tx, `id = $1 OR owner = $1 OR scope = $1`, target, by)
		return err
	})
	return d, err
}

// beginOrder waits for reports in progress, so each run is either marked by the order or meets it when it is reported.
func beginOrder(ctx context.Context, tx *sql.Tx, now time.Time) error {
	if _, err := tx.ExecContext(ctx, `UPDATE archives SET seq = seq`); err != nil {
		return err
	}
	return changeRoute(ctx, tx, now, "", "")
}

// saveOrder keeps an order for the runs that archives have yet to report.
func saveOrder(ctx context.Context, tx *sql.Tx, now time.Time, target, by string) error {
	_, err := tx.ExecContext(ctx, `INSERT INTO deletion_orders (target, at_ms, routes_rev, ordered_by) VALUES ($1, $2, (SELECT value FROM revisions WHERE name = $3), $4)
		ON CONFLICT (target) DO UPDATE SET at_ms = excluded.at_ms, routes_rev = excluded.routes_rev, ordered_by = excluded.ordered_by`, target, toMs(now), string(routesRevision), by)
	return err
}

// markForDeletion marks and counts the recordings that meet a condition, whose parameter $1 is arg.
func markForDeletion(ctx context.Context, tx *sql.Tx, where string, arg any, by string) (d apitypes.DeletedRecordings, err error) {
	if _, err := tx.ExecContext(ctx, `UPDATE recordings SET ordered_by = $2 WHERE `+where, arg, by); err != nil {
		return d, err
	}
	err = tx.QueryRowContext(ctx, `SELECT COUNT(*), COALESCE(CAST(SUM(bytes) AS BIGINT), 0) FROM recordings WHERE (`+where+`) AND `+storedOnce, arg).
		Scan(&d.Runs, &d.Bytes)
	return d, err
}

// Archives returns those that have reported. A run that twins report counts for one of them.
func (s Inventory) Archives(ctx context.Context) ([]apitypes.Archive, error) {
	all, err := list(ctx, s.db.read, func(scan func(...any) error) (a apitypes.Archive, err error) {
		var seen int64
		err = scan(&a.ID, &a.Host, &seen, &a.Runs, &a.Bytes, &a.Deleting)
		a.Seen = fromMs(seen)
		return a, err
	}, `SELECT a.id, host, seen_ms, COUNT(recordings.id), COALESCE(CAST(SUM(bytes) AS BIGINT), 0), COUNT(NULLIF(ordered_by, ''))
		FROM archives AS a LEFT JOIN recordings ON recordings.archive = a.id AND `+storedOnce+` GROUP BY a.id, host, seen_ms ORDER BY a.id`)
	return all, explain("list archives", err)
}

// ForgetArchive drops an archive and the list of its recordings. One that still runs reports them again, and a twin keeps
// them listed.
func (s Inventory) ForgetArchive(ctx context.Context, id string) error {
	return s.db.change(ctx, "forget archive", func(tx *sql.Tx) error {
		if err := changed(tx.ExecContext(ctx, `DELETE FROM archives WHERE id = $1`, id)); err != nil {
			return err
		}
		if err := lockTimelines(ctx, tx); err != nil {
			return err
		}
		return dropEmptyTimelines(ctx, tx, `TRUE`)
	})
}

// forgetDeletions drops orders, and deleted accounts without recordings, when the audit trail does.
func forgetDeletions(ctx context.Context, tx *sql.Tx, now time.Time) error {
	const expired = `FROM deleted_accounts WHERE deleted_ms < $1 AND NOT EXISTS (SELECT 1 FROM recordings WHERE scope = deleted_accounts.scope)`
	for _, statement := range []string{
		`DELETE FROM deletion_orders WHERE at_ms < $1`, `DELETE FROM deleted_streams WHERE scope IN (SELECT scope ` + expired + `)`, `DELETE ` + expired,
	} {
		if _, err := tx.ExecContext(ctx, statement, toMs(now.Add(-ChangesKeep))); err != nil {
			return err
		}
	}
	return nil
}

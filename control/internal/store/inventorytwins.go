package store

import (
	"context"
	"database/sql"
	"time"
)

// Twin archives serve each other's runs from the bucket, so each reports all of them. Both get the order to delete a run, and
// either can be lost or forgotten. The column role of the table recordings keeps such a run from counting twice.

// The roles of a row.
const (
	roleOwn    = "0" // the archive has recorded the run
	roleOfTwin = "1" // a twin has
	roleStale  = "2" // the archive is silent, and what a twin reports counts instead
)

const (
	// notStale selects the rows of recordings that count.
	notStale = `role <> ` + roleStale
	// storedOnce selects one row of a run that twins report: that of the archive that has recorded it, unless that is stale.
	storedOnce = `(recordings.role = ` + roleOwn + ` OR recordings.role = ` + roleOfTwin + ` AND NOT EXISTS (SELECT 1 FROM recordings AS o
		WHERE o.id = recordings.id AND (o.role = ` + roleOwn + ` OR o.role = ` + roleOfTwin + ` AND o.archive < recordings.archive)))`
)

// standIn lets the reports of an archive count instead of those of its silent twins, whose rows would otherwise stay live, and
// be billed after retention has deleted their runs. The rows are kept, since such a twin may still announce the replays.
func (s Inventory) standIn(ctx context.Context, tx *sql.Tx, now time.Time, archive string, twins []string) error {
	if len(twins) == 0 {
		return nil
	}
	among, arg := s.db.among("id", twins)
	marked, err := affected(tx.ExecContext(ctx, `UPDATE recordings SET role = `+roleStale+`
		WHERE archive IN (SELECT id FROM archives WHERE `+among+` AND seen_ms <= $2) AND role < `+roleStale+`
		AND (ordered_by <> '' OR EXISTS (SELECT 1 FROM recordings AS o WHERE o.id = recordings.id AND o.archive = $3))`,
		arg, toMs(now.Add(-silentAfter)), archive))
	if err != nil || marked == 0 {
		return err
	}
	_, err = tx.ExecContext(ctx, `DELETE FROM timeline_parts WHERE (recording, archive) IN (SELECT id, archive FROM recordings WHERE role = `+roleStale+`)`)
	if err != nil {
		return err
	}
	if err := dropEmptyTimelines(ctx, tx, `TRUE`); err != nil {
		return err
	}
	return reviseAccess(ctx, tx, now) // a run that is no longer live may be public now
}

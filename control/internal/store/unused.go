package store

import (
	"context"
	"database/sql"
	"slices"
	"strings"
)

// incidental are the tables that get rows without any account or joined relay: from an API that has started on a new store, from
// the reports of a fleet that is still running, and from an operator who responds to the alerts. A restore replaces them.
var incidental = []string{
	"signing_keys", "alerts", "services", "archives", "recordings", "timelines", "timeline_parts", "stream_status", "stream_history",
	"usage_records", "usage_sums", "link_sums", "usage_checkpoints", "usage_names", "cordons", "changes", "receipts", "price_changes",
	"withdrawals",
}

// empty returns [ErrNotEmpty] if there is anything but revisions, and rows in the tables that are to be ignored. None is
// ignored in a store that has been restored, since those rows come from somebody's backup.
func empty(ctx context.Context, q querier, schema int64, ignored []string) error {
	var restored bool
	if err := q.QueryRowContext(ctx, `SELECT EXISTS (SELECT 1 FROM revisions WHERE name = 'restored')`).Scan(&restored); err != nil {
		return err
	}
	for _, table := range tablesOf(schema)[1:] {
		if !restored && slices.Contains(ignored, table) {
			continue
		}
		n := 0
		if err := q.QueryRowContext(ctx, `SELECT COUNT(*) FROM `+table).Scan(&n); err != nil {
			return err
		}
		if n > 0 {
			return ErrNotEmpty
		}
	}
	return nil
}

// vacate deletes the revisions and the rows of some tables, or returns [ErrNotEmpty] if another table has any. APIs that are
// running cannot write until the transaction ends; with SQLite that goes for every transaction.
func (s *database) vacate(ctx context.Context, tx *sql.Tx, schema int64, replaced []string) error {
	all := tablesOf(schema)
	if s.postgres {
		if _, err := tx.ExecContext(ctx, `LOCK TABLE `+strings.Join(all, ", ")+` IN EXCLUSIVE MODE`); err != nil {
			return err
		}
	}
	if err := empty(ctx, tx, schema, replaced); err != nil {
		return err
	}
	for _, table := range slices.Backward(all) {
		if _, err := tx.ExecContext(ctx, `DELETE FROM `+table); err != nil {
			return err
		}
	}
	return nil
}

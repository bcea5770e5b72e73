package store

import (
	"context"
	"database/sql"
	"math"
	"time"
)

// StaleEvidence returns the streams that were deleted and still have evidence, and those that have some from before a time.
func (e Evidence) StaleEvidence(ctx context.Context, before time.Time) (streams []string, err error) {
	err = e.report(ctx, "find expired evidence", func() error {
		streams, err = list(ctx, e.db.read, text, `SELECT stream FROM evidence_sizes AS sizes
			WHERE NOT EXISTS (SELECT 1 FROM streams WHERE id = sizes.stream)
			OR (SELECT MIN(hour_ms) FROM evidence_hours WHERE stream = sizes.stream) < $1
			OR (SELECT MIN(last_ms) FROM evidence_viewers WHERE stream = sizes.stream) < $2`, toMs(before.Add(-time.Hour)), toMs(before))
		return err
	})
	return streams, err
}

// Sweep deletes a stream's rows that ended before a time, or all if the stream was deleted. It takes up to limit rows of each
// table, and reports whether there may be more.
func (e Evidence) Sweep(ctx context.Context, stream string, before time.Time, limit int) (more bool, err error) {
	err = e.db.changeUnsynced(ctx, "delete evidence", func(tx *sql.Tx) error {
		if err := e.lock(ctx, tx, []string{stream}); err != nil {
			return err
		}
		exists := false
		if err := tx.QueryRowContext(ctx, `SELECT EXISTS (SELECT 1 FROM streams WHERE id = $1)`, stream).Scan(&exists); err != nil {
			return err
		}
		beforeMs := toMs(before)
		if !exists {
			beforeMs = math.MaxInt64
		}
		var grown [Rooms]int64
		grown, more, err = deleteEvidence(ctx, tx, stream, beforeMs, limit)
		if err != nil {
			return err
		}
		if !exists && !more {
			_, err = tx.ExecContext(ctx, `DELETE FROM evidence_sizes WHERE stream = $1`, stream)
			return err
		}
		return growSizes(ctx, tx, stream, grown)
	})
	return more, err
}

// deleteEvidence returns the change of each room, which is negative or 0.
func deleteEvidence(ctx context.Context, tx *sql.Tx, stream string, beforeMs int64, limit int) (grown [Rooms]int64, more bool, err error) {
	count := func(scan func(...any) error) (bytes int64, err error) {
		var room Room
		if err := scan(&room, &bytes); err != nil {
			return 0, err
		}
		grown[room] -= bytes
		return bytes, nil
	}
	hours, err := list(ctx, tx, count, `DELETE FROM evidence_hours WHERE (stream, hour_ms, node) IN
		(SELECT stream, hour_ms, node FROM evidence_hours WHERE stream = $1 AND hour_ms < $2 LIMIT $3) RETURNING 0, bytes`,
		stream, beforeMs-time.Hour.Milliseconds(), limit)
	if err != nil {
		return grown, false, err
	}
	viewers, err := list(ctx, tx, count, `DELETE FROM evidence_viewers WHERE stream = $1 AND subject IN
		(SELECT subject FROM evidence_viewers WHERE stream = $1 AND last_ms < $2 LIMIT $3) RETURNING 1 + unverified, bytes`,
		stream, beforeMs, limit)
	return grown, len(hours) == limit || len(viewers) == limit, err
}

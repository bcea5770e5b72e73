package store

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/ledger"
)

// pruneBatch is about how many records one transaction deletes, because other writers wait meanwhile.
const pruneBatch = 5000

// prune deletes the records and checkpoints from before a time, whose usage stays in the sums, and expired names.
func (l Ledger) prune(ctx context.Context, now, before time.Time) error {
	for more := true; more; {
		err := l.change(ctx, "prune usage", func(tx *sql.Tx) error {
			until := toMs(before)
			err := tx.QueryRowContext(ctx, `SELECT ended_ms + 1 FROM usage_records WHERE ended_ms < $1 AND COALESCE(counted, 1) <> 0 ORDER BY ended_ms LIMIT 1 OFFSET $2`,
				until, pruneBatch).Scan(&until)
			if more = err == nil; !more && !errors.Is(err, sql.ErrNoRows) {
				return err
			}
			return forget(ctx, tx, toMs(now), until)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func forget(ctx context.Context, tx *sql.Tx, now, until int64) error {
	folded, err := readMark(ctx, tx, foldedUntil)
	if err != nil {
		return err
	}
	for _, sum := range []struct {
		grain  ledger.Grain
		period int64
		key    string
		until  int64
	}{
		{ledger.Hourly, ledger.Hour, wholeRecords.stream + `, ` + wholeRecords.region, until},
		{ledger.Daily, ledger.Day, wholeRecords.stream + `, ` + wholeRecords.region, min(until, folded.V)},
		{ledger.DailyAccount, ledger.Day, noStreamOrRegion, min(until, folded.V)},
	} {
		_, err := tx.ExecContext(ctx, fmt.Sprintf(`INSERT INTO %s SELECT %d, ended_ms / %d * %[3]d, scope, %s, kind,
			COUNT(*), SUM(duration_ms), SUM(sent_bytes), SUM(received_bytes) FROM %s AND ended_ms < $1 GROUP BY 2, 3, 4, 5, 6 %s`,
			sumColumns, sum.grain, sum.period, sum.key, wholeRecords.rows, addToSum), sum.until)
		if err != nil {
			return err
		}
	}
	for _, old := range [][2]string{{`ended_ms`, `usage_records WHERE ended_ms < $1 AND COALESCE(counted, 1) <> 0`}, {`newest_ms`, `usage_checkpoints WHERE newest_ms < $1`}} {
		var newest sql.Null[int64]
		err := tx.QueryRowContext(ctx, `SELECT MAX(`+old[0]+`) FROM `+old[1], until).Scan(&newest)
		if err == nil && newest.Valid {
			if err = raiseMark(ctx, tx, forgottenUntil, newest.V); err == nil {
				_, err = tx.ExecContext(ctx, `DELETE FROM `+old[1], until)
			}
		}
		if err != nil {
			return err
		}
	}
	_, err = tx.ExecContext(ctx, `DELETE FROM usage_names WHERE expires_ms < $1`, now)
	return err
}

// RollUp leaves only the days of the usage from before the day of a time. It deletes a few hours at each call.
func (l Ledger) RollUp(ctx context.Context, before time.Time) error {
	day := ledger.Floor(toMs(before), ledger.Day)
	if err := l.Fold(ctx, fromMs(day)); err != nil {
		return err
	}
	hours := sumsOf(ledger.Hourly).rows
	var oldest int64
	err := l.db.read.QueryRowContext(ctx, `SELECT start_ms FROM `+hours+` AND start_ms < $1 ORDER BY 1 LIMIT 1`, day).Scan(&oldest)
	if errors.Is(err, sql.ErrNoRows) {
		return nil
	} else if err != nil {
		return explain("roll up usage", err)
	}
	return l.change(ctx, "roll up usage", func(tx *sql.Tx) error {
		if err := raiseMark(ctx, tx, hoursFrom, day); err != nil {
			return err
		}
		_, err := tx.ExecContext(ctx, `DELETE FROM `+hours+` AND start_ms < $1`, min(day, oldest+4*ledger.Hour))
		return err
	})
}

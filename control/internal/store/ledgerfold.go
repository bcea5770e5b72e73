package store

import (
	"context"
	"database/sql"
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/ledger"
)

// Fold adds the hours that have ended before a time to the sums of their days. It writes only if there are any.
func (l Ledger) Fold(ctx context.Context, before time.Time) error {
	until := ledger.Floor(toMs(before), ledger.Hour)
	folded, err := readMark(ctx, l.db.read, foldedUntil)
	for err == nil && folded.V < until {
		err = l.change(ctx, "fold hours", func(tx *sql.Tx) (err error) {
			folded.V, err = foldNext(ctx, tx, until)
			return err
		})
	}
	return explain("add up days", err)
}

// foldNext folds the next hour before until that has usage, and returns the new value of foldedUntil.
func foldNext(ctx context.Context, tx *sql.Tx, until int64) (int64, error) {
	folded, err := readMark(ctx, tx, foldedUntil)
	if err != nil {
		return 0, err
	}
	hours := sumsOf(ledger.Hourly).rows
	var hour sql.Null[int64]
	if err := tx.QueryRowContext(ctx, `SELECT MIN(start_ms) FROM `+hours+` AND start_ms >= $1`, folded.V).Scan(&hour); err != nil {
		return 0, err
	}
	if !hour.Valid || hour.V >= until {
		return until, raiseMark(ctx, tx, foldedUntil, until)
	}
	for grain, key := range map[ledger.Grain]string{ledger.Daily: `stream, region`, ledger.DailyAccount: noStreamOrRegion} {
		_, err := tx.ExecContext(ctx, fmt.Sprintf(`INSERT INTO %s SELECT %d, start_ms / %d * %[3]d, scope, %s, kind,
			SUM(sessions), SUM(duration_ms), SUM(sent_bytes), SUM(received_bytes) FROM %s AND start_ms = $1 GROUP BY 2, 3, 4, 5, 6 %s`,
			sumColumns, grain, ledger.Day, key, hours, addToSum), hour.V)
		if err != nil {
			return 0, err
		}
	}
	return hour.V + ledger.Hour, raiseMark(ctx, tx, foldedUntil, hour.V+ledger.Hour)
}

// noStreamOrRegion are those columns of a sum by account.
const noStreamOrRegion = `CAST('' AS TEXT), CAST('' AS TEXT)`

package store

import (
	"context"
	"database/sql"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/ledger"
)

const (
	// storedUntil names the row of the table revisions with the time up to which storage has been booked.
	storedUntil = "usage stored until"
	// storagePeriod is the interval at which the size of recordings is sampled.
	storagePeriod = 10 * time.Minute
	// runSizes has a row for each recording. One that several archives have counts once.
	runSizes = `SELECT scope, owner, MIN(began_ms) AS began_ms, MAX(bytes) AS bytes FROM recordings WHERE ordered_by = '' AND ` + notStale
	perRun   = ` GROUP BY scope, owner, id`
)

// BookStorage counts the recordings that exist now as kept since the last sample, if one is due. Any instance may call it.
func (l Ledger) BookStorage(ctx context.Context, now time.Time) error {
	const what = "add usage of storage"
	until := ledger.Floor(toMs(now), storagePeriod.Milliseconds())
	if from, err := readMark(ctx, l.db.read, storedUntil); err != nil || from.V >= until {
		return explain(what, err)
	}
	type holding struct {
		scope, stream string
		since, bytes  int64
	}
	all, err := list(ctx, l.db.read, func(scan func(...any) error) (h holding, err error) {
		err = scan(&h.scope, &h.stream, &h.since, &h.bytes)
		return h, err
	}, `SELECT scope, CASE WHEN owner = scope THEN '' ELSE owner END, MIN(began_ms), CAST(SUM(bytes) AS BIGINT)
		FROM (`+runSizes+perRun+`) AS runs GROUP BY scope, owner`)
	if err != nil || len(all) == 0 {
		return explain(what, err)
	}
	return l.change(ctx, what, func(tx *sql.Tx) error {
		from, err := readMark(ctx, tx, storedUntil) // another instance may have been faster
		if err != nil {
			return err
		}
		b, err := l.begin(ctx, tx, nil)
		if err != nil {
			return err
		}
		for _, h := range all {
			b.book.Keep(h.scope, h.stream, h.bytes, max(from.V, h.since), until)
			b.named[h.scope], b.named[h.stream] = true, true
		}
		if err := b.save(ctx, tx); err != nil {
			return err
		}
		return raiseMark(ctx, tx, storedUntil, until)
	})
}

// StoredBytes returns the size of the recordings that the accounts of a query have now.
func (l Ledger) StoredBytes(ctx context.Context, q ledger.Query) (bytes int64, err error) {
	where, args := ` AND scope = $1`, []any{q.Scope}
	if q.All {
		where, args = ``, nil
	}
	err = l.db.read.QueryRowContext(ctx, `SELECT COALESCE(CAST(SUM(bytes) AS BIGINT), 0) FROM (`+runSizes+where+perRun+`) AS runs`, args...).Scan(&bytes)
	return bytes, explain("add up recordings", err)
}

package store

import (
	"context"
	"database/sql"
)

// audience is the occupancy of a stream as seen by a request for a seat. Reading it takes the same time for any
// audience.
type audience struct {
	seats       sql.Null[int64] // NULL = no limit
	taken       int64
	seated      bool            // the request's subject has a seat
	place, seen sql.Null[int64] // of the ticket; NULL = not waiting
	ahead       int64           // number waiting before it; all, if it is not waiting
	untidy      bool            // expired rows are counted or new ones are not: see tidy
}

func (a audience) queued() bool { return a.place.Valid }

// free reports whether there is a seat that is not reserved for somebody ahead in the queue.
func (a audience) free() bool { return !a.seats.Valid || a.taken+a.ahead < a.seats.V }

// audienceQuery uses MIN and MAX where EXISTS would do, because these cannot be answered with a sequential scan, which
// PostgreSQL may prefer otherwise. For the same reason conditions on times that only filter are written as sums, here
// and elsewhere: they match no index.
const audienceQuery = `SELECT v.seats, v.taken, mine.place, mine.seen_ms,
		EXISTS (SELECT 1 FROM seats WHERE stream = v.id AND subject = $3 AND expires_ms + 0 > $4),
		(SELECT COALESCE(CAST(SUM(waiting) AS BIGINT), 0) FROM waiting_blocks WHERE stream = v.id AND block < COALESCE(mine.place / 100, 9223372036854775807))
			+ (SELECT COUNT(*) FROM waiting WHERE stream = v.id AND place >= mine.place / 100 * 100 AND place < mine.place),
		COALESCE((SELECT MIN(counted) FROM seats WHERE stream = v.id) = 0, FALSE)
			OR COALESCE((SELECT MIN(expires_ms) FROM seats WHERE stream = v.id) <= $4, FALSE)
			OR COALESCE((SELECT MIN(seen_ms) FROM waiting WHERE stream = v.id) < $5, FALSE)
			OR COALESCE((SELECT MAX(seen_ms) FROM waiting WHERE stream = v.id) > $6, FALSE)
		FROM streams AS v LEFT JOIN waiting AS mine ON mine.stream = v.id AND mine.ticket = $2 WHERE v.id = $1`

func readAudience(ctx context.Context, q querier, t Token, ticket string) (a audience, err error) {
	err = q.QueryRowContext(ctx, audienceQuery, t.Stream, ticket, t.Subject, toMs(t.Issued), toMs(t.Issued.Add(-Patience)), toMs(t.Issued.Add(maxAhead))).
		Scan(&a.seats, &a.taken, &a.place, &a.seen, &a.seated, &a.ahead, &a.untidy)
	return a, err
}

// tidy deletes expired seats and abandoned places in the queue, and counts seats that were taken while the stream had
// no limit, or by an older program. The stream must be locked. ticket keeps its place even if a clock was wrong before.
func tidy(ctx context.Context, tx *sql.Tx, t Token, ticket string) error {
	if _, err := tx.ExecContext(ctx, `DELETE FROM seats WHERE stream = $1 AND expires_ms <= $2`, t.Stream, toMs(t.Issued)); err != nil {
		return err
	}
	if err := doze(ctx, tx, t.Stream, toMs(t.Issued.Add(-Patience))); err != nil {
		return err
	}
	if _, err := tx.ExecContext(ctx, `DELETE FROM waiting WHERE stream = $1 AND seen_ms > $3 AND ticket <> $2`,
		t.Stream, ticket, toMs(t.Issued.Add(maxAhead))); err != nil {
		return err
	}
	n, err := affected(tx.ExecContext(ctx, `UPDATE seats SET counted = 1 WHERE stream = $1 AND counted = 0`, t.Stream))
	if err != nil || n == 0 {
		return err
	}
	_, err = tx.ExecContext(ctx, `UPDATE streams SET taken = taken + $1 WHERE id = $2`, n, t.Stream)
	return err
}

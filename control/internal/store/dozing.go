package store

import (
	"context"
	"database/sql"
	"errors"
	"time"
)

// A waiting viewer who stops asking is moved from the table waiting to dozing. No seat is reserved for them there, so
// viewers who left delay nobody, but their place is kept. Those who come back are marked slow: they are probably hidden
// pages, which ask once a minute. A free seat is reserved for them until they should have asked again. To that end
// their time in waiting is set ahead, which older versions understand, too.

// slowMs is how much longer than Patience a free seat is reserved for them, in milliseconds.
const slowMs = int64(45 * time.Second / time.Millisecond)

// doze moves viewers who have not asked since a time to dozing. The stream must be locked.
func doze(ctx context.Context, tx *sql.Tx, stream string, before int64) error {
	_, err := tx.ExecContext(ctx, `INSERT INTO dozing (stream, ticket, place, seen_ms)
		SELECT stream, ticket, place, seen_ms FROM waiting WHERE stream = $1 AND seen_ms < $2
		ON CONFLICT (stream, ticket) DO UPDATE SET place = excluded.place, seen_ms = excluded.seen_ms`, stream, before)
	if err != nil {
		return err
	}
	_, err = tx.ExecContext(ctx, `DELETE FROM waiting WHERE stream = $1 AND seen_ms < $2`, stream, before)
	return err
}

// wake restores the place of a dozing viewer and reports whether there was one. Places are kept until Prune, which is
// suspended after outages. The stream must be locked.
func wake(ctx context.Context, tx *sql.Tx, t Token, ticket string) (bool, error) {
	var place, seen int64
	err := tx.QueryRowContext(ctx, `DELETE FROM dozing WHERE stream = $1 AND ticket = $2 RETURNING place, seen_ms`, t.Stream, ticket).Scan(&place, &seen)
	if errors.Is(err, sql.ErrNoRows) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	now, slow := toMs(t.Issued), int64(1)
	if t.Issued.Sub(fromMs(seen)) > Doze { // pages ask more often, so the API was not answering
		slow = 0
	}
	_, err = tx.ExecContext(ctx, `INSERT INTO waiting (stream, ticket, place, seen_ms, slow) VALUES ($1, $2, $3, $4, $5)`,
		t.Stream, ticket, place, now+slow*slowMs, slow)
	return err == nil, err
}

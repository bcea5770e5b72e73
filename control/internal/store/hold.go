package store

import (
	"context"
	"database/sql"
	"errors"
	"time"
)

// HoldBatch is the most tokens to pass to [Store.Hold], because requests for seats wait meanwhile.
const HoldBatch = 250

// Hold extends the tokens that were renewed under the same id while the store took no changes, and their seats. It uses ID and
// Expires, and returns how many were extended. Ended seats do not come back.
func (s *Store) Hold(ctx context.Context, all ...Token) (held int, err error) {
	err = s.changeUnsynced(ctx, "hold seats", func(tx *sql.Tx) error {
		held = 0
		for _, t := range all {
			was, err := tokenByID(ctx, tx, t.ID)
			if errors.Is(err, sql.ErrNoRows) || err == nil && !was.Expires.Before(t.Expires) {
				continue
			}
			if err != nil {
				return err
			}
			if was.Publisher {
				err = lockStream(ctx, tx, was.Stream)
			} else {
				err = changed(tx.ExecContext(ctx, `UPDATE seats SET expires_ms = CASE WHEN expires_ms > $3 THEN expires_ms ELSE $3 END
					WHERE stream = $1 AND subject = $2`, was.Stream, was.Subject, toMs(t.Expires)))
			}
			if errors.Is(err, ErrNotFound) {
				continue
			}
			if err == nil { // a renewal may have extended the token before the lock was taken
				_, err = tx.ExecContext(ctx, `UPDATE tokens SET expires_ms = $2 WHERE id = $1 AND expires_ms + 0 < $2`, t.ID, toMs(t.Expires))
			}
			if err != nil {
				return err
			}
			held++
		}
		return nil
	})
	return held, err
}

// TurnEnds returns when a viewer has to give up a seat; nil = never. ErrNotFound: there is no such seat.
func (s *Store) TurnEnds(ctx context.Context, stream, subject string) (*time.Time, error) {
	var ends sql.Null[int64]
	err := s.read.QueryRowContext(ctx, `SELECT turn_ends_ms FROM seats WHERE stream = $1 AND subject = $2`, stream, subject).Scan(&ends)
	if err != nil || !ends.Valid {
		return nil, explain("read turn", err)
	}
	at := fromMs(ends.V)
	return &at, nil
}

// Failed reports whether err is a failure of the database, as opposed to an answer.
func Failed(err error) bool {
	for _, known := range []error{nil, ErrNotFound, ErrExists, ErrTooMany, ErrCrowded, ErrEnded, ErrLost, ErrLeft, ErrStillPrivate, context.Canceled} {
		if errors.Is(err, known) {
			return false
		}
	}
	return true
}

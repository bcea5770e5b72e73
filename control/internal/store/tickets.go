package store

import (
	"context"
	"database/sql"
	"errors"
	"time"
)

// A ticket is a viewer's token that an account has asked for. It outlasts its seat: whoever leaves frees the seat, and takes
// another on returning.

// leaveSeats frees seats of locked streams, given in order. Tickets stay valid, except that one with a turn is spent.
func leaveSeats(ctx context.Context, tx *sql.Tx, now time.Time, all ...seat) error {
	var spent []seat
	for _, v := range all {
		freed, err := affected(tx.ExecContext(ctx, `DELETE FROM seats WHERE stream = $1 AND subject = $2 AND turn_ends_ms IS NULL
			AND EXISTS (SELECT 1 FROM tokens WHERE stream = $1 AND subject = $2 AND since_ms IS NOT NULL)`, v.stream, v.subject))
		if err != nil {
			return err
		}
		if freed == 0 {
			spent = append(spent, v)
		}
	}
	return endSeats(ctx, tx, now, spent...)
}

// Unseated returns the valid tickets among some ids that have no seat.
func (s *Store) Unseated(ctx context.Context, now time.Time, ids []string) ([]Token, error) {
	among, arg := s.among("id", ids)
	all, err := list(ctx, s.read, scanToken, `SELECT `+tokenColumns+` FROM tokens WHERE `+among+` AND since_ms + 0 > 0 AND expires_ms + 0 > $2
		AND NOT EXISTS (SELECT 1 FROM seats WHERE seats.stream = tokens.stream AND seats.subject = tokens.subject)`, arg, toMs(now))
	return all, explain("read tickets", err)
}

// Return gives a ticket of a stream a seat again. If all are taken, it gets a place in the waiting room, which it keeps by asking
// again; or, unless wait is set, ErrCrowded. ErrEnded: the ticket has been closed.
func (s *Store) Return(ctx context.Context, now time.Time, streamID, id string, wait bool) (p Place, err error) {
	err = s.changeUnsynced(ctx, "take seat again", func(tx *sql.Tx) error {
		p = Place{}
		v, err := lockedStream(ctx, tx, streamID) // first, so that a kick is either seen or waits
		if err != nil {
			return err
		}
		t, err := tokenByID(ctx, tx, id)
		if err != nil {
			return err
		}
		t.Issued = now
		if v.Seats != nil {
			p.Position, _, err = queue(ctx, tx, t, "tk_"+id, wait)
			if err != nil || p.Position > 0 {
				return err
			}
		}
		var last int64
		err = tx.QueryRowContext(ctx, `SELECT MAX(expires_ms) FROM tokens WHERE stream = $1 AND subject = $2 AND publisher = 0`, t.Stream, t.Subject).Scan(&last)
		if err != nil {
			return err
		}
		p.Seated, t.Expires = true, fromMs(last)
		_, err = takeSeat(ctx, tx, t, v)
		return err
	})
	if errors.Is(err, ErrNotFound) {
		err = ErrEnded
	}
	return p, err
}

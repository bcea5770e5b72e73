package store

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"slices"
	"time"
)

// sweepBatch limits the seats ended by one call, because requests for seats wait meanwhile.
const sweepBatch = 250

type seat struct{ stream, subject string }

func scanSeat(scan func(...any) error) (v seat, err error) {
	err = scan(&v.stream, &v.subject)
	return v, err
}

// Earlier returns now or the time of PostgreSQL, whichever is earlier. An instance whose clock is ahead would otherwise
// end seats given by others.
func (s *Store) Earlier(ctx context.Context, now time.Time) (time.Time, error) {
	if !s.postgres {
		return now, nil
	}
	var ms int64
	err := s.read.QueryRowContext(ctx, `SELECT CAST(EXTRACT(EPOCH FROM clock_timestamp()) * 1000 AS BIGINT)`).Scan(&ms)
	if there := fromMs(ms); err == nil && there.Before(now) {
		now = there
	}
	return now, explain("read clock of the database", err)
}

// EndTurns ends seats whose turn is over, and deletes those whose newest token has expired. It returns how many; there
// may be more. It writes only if there are any.
func (s *Store) EndTurns(ctx context.Context, now time.Time) (int, error) {
	due := func(q querier) ([]seat, error) {
		return list(ctx, q, scanSeat, `SELECT stream, subject FROM seats WHERE turn_ends_ms <= $1 OR expires_ms <= $1 ORDER BY stream, subject LIMIT $2`,
			toMs(now), sweepBatch)
	}
	all, err := due(s.read)
	if err != nil || len(all) == 0 {
		return 0, explain("end turns", err)
	}
	err = s.change(ctx, "end turns", func(tx *sql.Tx) error {
		if all, err = due(tx); err != nil {
			return err
		}
		return endSeats(ctx, tx, now, all...)
	})
	return len(all), err
}

// EndViewers ends seats of an account and closes their tokens. It returns how many; there may be more. It writes only
// if there are any.
func (s *Store) EndViewers(ctx context.Context, now time.Time, scope string) (int, error) {
	some, err := list(ctx, s.read, scanSeat, `SELECT stream, subject FROM streams JOIN seats ON seats.stream = streams.id
		WHERE streams.scope = $1 LIMIT $2`, scope, sweepBatch)
	if err != nil || len(some) == 0 {
		return 0, explain("end seats", err)
	}
	slices.SortFunc(some, func(a, b seat) int { return cmp.Or(cmp.Compare(a.stream, b.stream), cmp.Compare(a.subject, b.subject)) })
	return len(some), s.change(ctx, "end seats", func(tx *sql.Tx) error { return endSeats(ctx, tx, now, some...) })
}

// EndAllAbsent frees the seats of tokens whose sessions ended at least Absence ago, unless another token of the seat has
// a session or is younger than Absence. It returns the tokens whose seats remain and have to be checked again. If neither
// the stream nor its account limits viewers, a seat stays until its token expires, because nobody waits for it. Pass at
// most AbsentBatch ids, because requests for seats wait meanwhile.
func (s *Store) EndAllAbsent(ctx context.Context, now time.Time, ids []string, live func(id string) bool) (again []string, err error) {
	var wanted []string
	for _, id := range ids {
		n := 0
		err = s.read.QueryRowContext(ctx, `SELECT COUNT(*) FROM tokens JOIN streams ON streams.id = tokens.stream JOIN accounts ON accounts.scope = streams.scope
			WHERE tokens.id = $1 AND tokens.publisher = 0 AND (streams.seats IS NOT NULL OR accounts.max_viewers IS NOT NULL)`, id).Scan(&n)
		if err != nil {
			return nil, explain("end seats", err)
		}
		if n > 0 {
			wanted = append(wanted, id)
		}
	}
	if len(wanted) == 0 {
		return nil, nil
	}
	err = s.change(ctx, "end seats", func(tx *sql.Tx) error {
		again = nil
		tokens, err := lockSeats(ctx, tx, wanted)
		if err != nil {
			return err
		}
		var gone []seat
		for _, t := range tokens {
			newest, there, err := presence(ctx, tx, t, live)
			if err != nil {
				return err
			}
			if there {
				continue
			}
			if age := now.Sub(newest); age < Absence && age > -maxAhead {
				again = append(again, t.ID)
			} else {
				gone = append(gone, seat{t.Stream, t.Subject})
			}
		}
		return leaveSeats(ctx, tx, now, slices.Compact(gone)...)
	})
	return again, err
}

// AbsentBatch is the most seats ended at once.
const AbsentBatch = 50

// lockSeats returns the tokens whose seats still exist, ordered by seat. The seats cannot be renewed until the end of
// the transaction.
func lockSeats(ctx context.Context, tx *sql.Tx, ids []string) (tokens []Token, err error) {
	for _, id := range ids {
		t, err := tokenByID(ctx, tx, id)
		if err == nil {
			tokens = append(tokens, t)
		} else if !errors.Is(err, sql.ErrNoRows) {
			return nil, err
		}
	}
	slices.SortFunc(tokens, func(a, b Token) int {
		return cmp.Or(cmp.Compare(a.Stream, b.Stream), cmp.Compare(a.Subject, b.Subject))
	})
	there := tokens[:0]
	locked := ""
	for _, t := range tokens {
		if t.Stream != locked {
			err = lockStream(ctx, tx, t.Stream)
		}
		if err == nil {
			locked = t.Stream
			err = changed(tx.ExecContext(ctx, `UPDATE seats SET subject = subject WHERE stream = $1 AND subject = $2`, t.Stream, t.Subject))
		}
		if err == nil {
			there = append(there, t)
		} else if !errors.Is(err, ErrNotFound) {
			return nil, err
		}
		err = nil
	}
	return there, nil
}

// presence reports whether a token of the same seat has a session, and when the newest was issued.
func presence(ctx context.Context, tx *sql.Tx, t Token, live func(id string) bool) (newest time.Time, there bool, err error) {
	var last int64
	ids, err := list(ctx, tx, func(scan func(...any) error) (id string, err error) {
		var issued int64
		err = scan(&id, &issued)
		last = max(last, issued)
		return id, err
	}, `SELECT id, issued_ms FROM tokens WHERE stream = $1 AND subject = $2`, t.Stream, t.Subject)
	return fromMs(last), slices.ContainsFunc(ids, live), err
}

// Prune deletes expired tokens, closed ids and receipts, the records of sessions that ended before a time, and
// the end of the audit trail.
func (s *Store) Prune(ctx context.Context, now, usage time.Time) error {
	err := s.change(ctx, "prune store", func(tx *sql.Tx) error {
		if err := forgetWaiting(ctx, tx, now); err != nil {
			return err
		}
		if err := forgetDeletions(ctx, tx, now); err != nil {
			return err
		}
		if err := forgetChoices(ctx, tx, now); err != nil {
			return err
		}
		if err := forgetChanges(ctx, tx, now); err != nil {
			return err
		}
		if _, err := tx.ExecContext(ctx, `DELETE FROM receipts WHERE expires_ms <= $1`, toMs(now)); err != nil {
			return err
		}
		if err := forgetTimedEvents(ctx, tx, now); err != nil {
			return err
		}
		if _, err := tx.ExecContext(ctx, `DELETE FROM tokens WHERE expires_ms <= $1`, toMs(now)); err != nil {
			return err
		}
		n, err := affected(tx.ExecContext(ctx, `DELETE FROM closed WHERE expires_ms <= $1`, toMs(now)))
		if err != nil || n == 0 {
			return err
		}
		return bump(ctx, tx, scopeRevision, now)
	})
	if err != nil {
		return err
	}
	return s.Ledger().prune(ctx, now, usage)
}

// forgetWaiting empties waiting rooms in which nobody asks any more.
func forgetWaiting(ctx context.Context, tx *sql.Tx, now time.Time) error {
	before := toMs(now.Add(-Patience))
	streams, err := list(ctx, tx, text, `SELECT DISTINCT stream FROM waiting WHERE seen_ms < $1 ORDER BY stream`, before)
	if err != nil {
		return err
	}
	for _, id := range streams {
		if err := lockStream(ctx, tx, id); err != nil && !errors.Is(err, ErrNotFound) {
			return err
		}
		if err := doze(ctx, tx, id, before); err != nil {
			return err
		}
	}
	_, err = tx.ExecContext(ctx, `DELETE FROM dozing WHERE seen_ms < $1`, toMs(now.Add(-Doze)))
	return err
}

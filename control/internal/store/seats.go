package store

import (
	"context"
	"database/sql"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
)

// Rules for seats and waiting rooms.
const (
	// MaxWaiting bounds the waiting room of one stream.
	MaxWaiting = 10_000
	// Patience is how long a free seat is reserved for a waiting viewer who does not ask again.
	Patience = 30 * time.Second
	// Doze is how long their place is kept: browsers run the timers of hidden pages once a minute.
	Doze = 3 * time.Minute
	// Absence is how long a seat is kept after its session ended.
	Absence = 30 * time.Second
)

// Errors of requests for seats.
var (
	ErrCrowded = errors.New("the waiting room is full")
	ErrEnded   = errors.New("the seat has ended")
	ErrLost    = errors.New("the store does not know this token")
	// ErrLeft is the error of [Store.Renew] for a ticket whose holder has left the seat. [Store.Return] takes another.
	ErrLeft = errors.New("the ticket has no seat at present")
)

// AnonymousPrefix begins the subjects of viewers who took a seat without a key.
const AnonymousPrefix = tokenid.AnonymousPrefix

// Anonymous reports whether the viewer with a subject took a seat without a key.
func Anonymous(subject string) bool { return tokenid.Anonymous(subject) }

// Place is the result of a request for a seat.
type Place struct {
	Seated   bool
	Expires  time.Time // of the token: as requested, or the end of the turn if that is earlier
	Position int       // in the waiting room, from 1; 0 = seated
}

// Seat gives the viewer t.Subject of stream t.Stream a seat with t as its token, or a place in the waiting room. The
// ticket keeps that place until Doze after the last call. A viewer who has a seat keeps it. ErrNotFound: there is no
// such stream. ErrCrowded: the waiting room is full.
func (s *Store) Seat(ctx context.Context, t Token, ticket string) (Place, error) {
	p, _, err := s.SeatWithin(ctx, t, ticket, Vacancies{Token: true, Waiting: true})
	return p, err
}

// Vacancies say what the limits of an account still allow.
type Vacancies struct {
	Token   bool // false: whoever would be seated gets ErrTooMany
	Waiting bool // false: whoever would join the waiting room gets ErrCrowded
}

// SeatWithin is Seat for an account that may be at its limits. Viewers who wait keep their places. joined
// reports whether the waiting room has one more.
func (s *Store) SeatWithin(ctx context.Context, t Token, ticket string, free Vacancies) (p Place, joined bool, err error) {
	if p.Position, err = s.stillQueued(ctx, t, ticket); err != nil || p.Position > 0 {
		return p, false, explain("take seat", err)
	}
	err = s.changeUnsynced(ctx, "take seat", func(tx *sql.Tx) error {
		p = Place{}
		dropAnswer(ctx)
		v, err := stream(ctx, tx, t.Stream)
		if err != nil {
			return err
		}
		if v.Seats != nil {
			if p.Position, joined, err = queue(ctx, tx, t, ticket, free.Waiting); err != nil || p.Position > 0 {
				return err
			}
		}
		if !free.Token {
			return ErrTooMany
		}
		p.Seated = true
		turnEnds, err := takeSeat(ctx, tx, t, v)
		if err == nil {
			p.Expires, err = grant(ctx, tx, t, turnEnds)
		}
		if err == nil {
			err = listShowsFor(ctx, tx, t)
		}
		if err == nil {
			err = tellSeated(ctx, p)
		}
		if err != nil || !t.Anonymous {
			return err
		}
		// The caller has found the stream public, but it may have been closed since.
		return tx.QueryRowContext(ctx, `SELECT 1 FROM streams WHERE id = $1 AND public <> 0`, t.Stream).Scan(new(int))
	})
	return p, joined, err
}

// seenPeriod is the interval at which the last request of a waiting viewer is saved.
const seenPeriod = Patience / 3

// stillQueued returns the position of a viewer whose place is kept and who cannot get a seat yet; 0 = needs a closer
// look. It takes no locks and rarely writes, because a full waiting room asks all the time.
func (s *Store) stillQueued(ctx context.Context, t Token, ticket string) (position int, err error) {
	a, err := readAudience(ctx, s.read, t, ticket)
	switch {
	case errors.Is(err, sql.ErrNoRows):
		return 0, nil
	case err != nil:
		return 0, err
	case !a.queued() || a.untidy || a.seated || a.free() || a.seen.V > toMs(t.Issued):
		return 0, nil
	}
	if a.seen.V <= toMs(t.Issued.Add(-seenPeriod)) {
		err = s.markSeen(ctx, &seenWrite{stream: t.Stream, ticket: ticket, seen: toMs(t.Issued)})
		if errors.Is(err, ErrNotFound) { // its turn had come, or it counted as gone
			return 0, nil
		}
	}
	return int(a.ahead) + 1, err
}

// queue returns the position in the waiting room, 0 for a free seat.
func queue(ctx context.Context, tx *sql.Tx, t Token, ticket string, open bool) (position int, joined bool, _ error) {
	if err := lockStream(ctx, tx, t.Stream); err != nil {
		return 0, false, err
	}
	a, err := readAudience(ctx, tx, t, ticket) // and the limit, which may have changed before the lock
	if err == nil && a.untidy {
		if err = tidy(ctx, tx, t, ticket); err == nil {
			a, err = readAudience(ctx, tx, t, ticket)
		}
	}
	woken := false
	if err == nil && !a.seated && a.seats.Valid && !a.queued() {
		if woken, err = wake(ctx, tx, t, ticket); woken {
			a, err = readAudience(ctx, tx, t, ticket)
		}
	}
	switch {
	case err != nil || a.seated || !a.seats.Valid:
		return 0, false, err
	case a.free():
		if a.queued() {
			_, err = tx.ExecContext(ctx, `DELETE FROM waiting WHERE stream = $1 AND ticket = $2`, t.Stream, ticket)
		}
		return 0, false, err
	case !a.queued() && (a.ahead >= MaxWaiting || !open):
		return 0, false, ErrCrowded
	case woken:
		return int(a.ahead) + 1, false, nil
	}
	// A slow viewer who asks early is not slow any more.
	_, err = tx.ExecContext(ctx, `INSERT INTO waiting (stream, ticket, place, seen_ms)
		VALUES ($1, $2, (SELECT COALESCE(MAX(place), 0) + 1 FROM (
			SELECT MAX(place) AS place FROM waiting WHERE stream = $1 UNION ALL SELECT MAX(place) FROM dozing WHERE stream = $1) AS places), $3)
		ON CONFLICT (stream, ticket) DO UPDATE SET
			seen_ms = excluded.seen_ms + CASE WHEN waiting.seen_ms > excluded.seen_ms THEN 0 ELSE waiting.slow * $4 END,
			slow = CASE WHEN waiting.seen_ms > excluded.seen_ms THEN 0 ELSE waiting.slow END`, t.Stream, ticket, toMs(t.Issued), slowMs)
	return int(a.ahead) + 1, !a.queued(), err
}

// takeSeat creates or extends the seat of a token, and returns when its turn ends.
func takeSeat(ctx context.Context, tx *sql.Tx, t Token, v Stream) (turnEnds sql.Null[int64], err error) {
	if v.Turn != nil {
		turnEnds = sql.Null[int64]{V: toMs(t.Issued.Add(*v.Turn)), Valid: true}
	}
	// An expired seat that was not deleted yet counts as new: its turn starts again.
	err = tx.QueryRowContext(ctx, `INSERT INTO seats (stream, subject, since_ms, turn_ends_ms, expires_ms, counted) VALUES ($1, $2, $3, $4, $5, $6)
		ON CONFLICT (stream, subject) DO UPDATE SET
			turn_ends_ms = CASE WHEN seats.expires_ms > excluded.since_ms THEN seats.turn_ends_ms ELSE excluded.turn_ends_ms END,
			since_ms = CASE WHEN seats.expires_ms > excluded.since_ms THEN seats.since_ms ELSE excluded.since_ms END,
			expires_ms = CASE WHEN seats.expires_ms > excluded.expires_ms THEN seats.expires_ms ELSE excluded.expires_ms END
		RETURNING turn_ends_ms`, t.Stream, t.Subject, toMs(t.Issued), turnEnds, toMs(t.Expires), flag(v.Seats != nil)).Scan(&turnEnds)
	return turnEnds, err
}

// grant saves the token of a seat. It expires with the turn at the latest.
func grant(ctx context.Context, tx *sql.Tx, t Token, turnEnds sql.Null[int64]) (expires time.Time, err error) {
	if turnEnds.Valid && turnEnds.V < toMs(t.Expires) {
		t.Expires = fromMs(turnEnds.V)
		if !t.Issued.Before(t.Expires) {
			return expires, ErrEnded
		}
	}
	return t.Expires, addToken(ctx, tx, t)
}

// maxSeatTokens is how many valid tokens a seat gets by renewing. Beyond it the renewed token keeps its id, so that a
// viewer cannot fill the store.
const maxSeatTokens = 8

// Renew replaces the token of a seat. The caller sets ID, which may be the old one, and Issued and Expires of t. It returns the stream and the
// complete token. ErrEnded: the seat is gone, its turn is over, or its viewer is [Anonymous] and the stream no longer
// public. ErrLost: the store has no record of the token, as after it was restored from a backup.
func (s *Store) Renew(ctx context.Context, old string, t Token) (v Stream, _ Token, err error) {
	err = s.changeUnsynced(ctx, "renew token", func(tx *sql.Tx) error {
		was, err := tokenByID(ctx, tx, old)
		if errors.Is(err, sql.ErrNoRows) {
			return lost(ctx, tx, old)
		}
		if err == nil && was.Publisher {
			return ErrEnded
		}
		if err != nil {
			return err
		}
		if v, err = stream(ctx, tx, was.Stream); err != nil {
			return err
		}
		if Anonymous(was.Subject) && !v.Public {
			return ErrEnded
		}
		t.Scope, t.Stream, t.Subject, t.Issuer, t.Since = was.Scope, was.Stream, was.Subject, was.Issuer, was.Since
		if was.Shows != LiveShows {
			t.Shows = was.Shows
		}
		// Whoever ends the seat at the same time waits, or is waited for: an ended seat does not come back.
		var turnEnds sql.Null[int64]
		err = tx.QueryRowContext(ctx, `UPDATE seats SET expires_ms = CASE WHEN expires_ms > $4 THEN expires_ms ELSE $4 END
			WHERE stream = $1 AND subject = $2 AND expires_ms + 0 > $3 RETURNING turn_ends_ms`,
			t.Stream, t.Subject, toMs(t.Issued), toMs(t.Expires)).Scan(&turnEnds)
		switch {
		case errors.Is(err, sql.ErrNoRows) && !was.Since.IsZero() && was.Expires.After(t.Issued):
			return ErrLeft
		case errors.Is(err, sql.ErrNoRows):
			return ErrEnded
		case err != nil:
			return err
		}
		err = room(ctx, tx, maxSeatTokens, `SELECT COUNT(*) FROM tokens WHERE stream = $1 AND subject = $2 AND expires_ms + 0 > $3`, t.Stream, t.Subject, toMs(t.Issued))
		if errors.Is(err, ErrTooMany) || err == nil && t.ID == old {
			if t.ID = old; t.Expires.Before(was.Expires) { // the id has to stay closable as long as any token with it is valid
				t.Expires = was.Expires
			}
			t.Shows = was.Shows
			_, err = tx.ExecContext(ctx, `DELETE FROM tokens WHERE id = $1`, old)
		}
		if err != nil {
			return err
		}
		t.Expires, err = grant(ctx, tx, t, turnEnds)
		return err
	})
	return v, t, err
}

// lost returns what became of a missing token.
func lost(ctx context.Context, tx *sql.Tx, id string) error {
	closed := 0
	if err := tx.QueryRowContext(ctx, `SELECT COUNT(*) FROM closed WHERE id = $1`, id).Scan(&closed); err != nil {
		return err
	}
	if closed > 0 {
		return ErrEnded
	}
	return ErrLost
}

// endSeats ends seats, given in the order of their streams, and closes their tokens. Like all such transactions it
// updates the revision last, to avoid deadlocks.
func endSeats(ctx context.Context, tx *sql.Tx, now time.Time, all ...seat) error {
	var closed int64
	for i, v := range all { // the counters of a stream are changed only with the stream locked
		if i > 0 && v.stream == all[i-1].stream {
			continue
		}
		if err := lockStream(ctx, tx, v.stream); err != nil && !errors.Is(err, ErrNotFound) { // without the stream, its seats are gone, too
			return err
		}
	}
	for _, v := range all {
		if _, err := tx.ExecContext(ctx, `DELETE FROM seats WHERE stream = $1 AND subject = $2`, v.stream, v.subject); err != nil {
			return err
		}
		n, err := refuse(ctx, tx, now, `stream = $2 AND subject = $3 AND publisher = 0`, v.stream, v.subject)
		if err != nil {
			return err
		}
		closed += n
	}
	if closed == 0 {
		return nil
	}
	return bump(ctx, tx, scopeRevision, now)
}

// KickViewers ends all seats of a stream of a scope, and closes their tokens.
func (s *Store) KickViewers(ctx context.Context, now time.Time, scope, stream string) error {
	return s.change(ctx, "end seats", func(tx *sql.Tx) error {
		if err := lockOwnStream(ctx, tx, scope, stream); err != nil {
			return err
		}
		if err := endSeatsOf(ctx, tx, now, stream, ""); err != nil {
			return err
		}
		if err := closeFollowers(ctx, tx, now, stream); err != nil {
			return err
		}
		return noteWithdrawal(ctx, tx, now, apitypes.Withdrawn{Kind: viewersKicked, Scope: scope, Stream: stream})
	})
}

// endSeatsOf ends the seats of a locked stream whose subjects begin with a prefix, and closes their tokens.
func endSeatsOf(ctx context.Context, tx *sql.Tx, now time.Time, stream, prefix string) error {
	_, err := tx.ExecContext(ctx, `DELETE FROM seats WHERE stream = $1 AND SUBSTR(subject, 1, $2) = $3`, stream, len(prefix), prefix)
	if err != nil {
		return err
	}
	return closeTokens(ctx, tx, now, `stream = $2 AND SUBSTR(subject, 1, $3) = $4 AND publisher = 0 AND NOT `+isClip, stream, len(prefix), prefix)
}

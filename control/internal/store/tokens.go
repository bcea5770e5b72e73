package store

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
)

// Token is what is stored about an issued token: enough to close it.
type Token struct {
	ID        string // jti
	Scope     string
	Stream    string
	Subject   string // seat of a viewer
	Publisher bool
	Anonymous bool // its seat needs a public stream; not stored
	Issued    time.Time
	Expires   time.Time

	Issuer string    // id of the account's key that asked for it; "" = none did
	Since  time.Time // when the first token of a ticket was issued; zero = it is no ticket
	Shows  string    // what it reaches beyond its stream's settings: [LiveShows], [Follows], [UntilReturn], or a name for [tokenid.WithShow]
}

// Values of [Token.Shows].
const (
	LiveShows = "live"   // a ticket rewinds the shows of its time, although its stream has no rewind
	Follows   = "follow" // a clip grows with its show
)

// isClip is the SQL condition for the token of a clip, which has no seat.
const isClip = `(publisher = 0 AND subject = '')`

// isAnonymous is the SQL condition for the token of an anonymous viewer.
const isAnonymous = `(SUBSTR(subject, 1, LENGTH('` + AnonymousPrefix + `')) = '` + AnonymousPrefix + `')`

const tokenColumns = `id, scope, stream, subject, publisher, issued_ms, expires_ms, issuer, since_ms, shows`

// AddToken stores a publisher's token; those of viewers are stored with their seats. ErrNotFound: there is no such
// stream.
func (s *Store) AddToken(ctx context.Context, t Token) error {
	return s.change(ctx, "add token", func(tx *sql.Tx) error {
		if err := lockStream(ctx, tx, t.Stream); err != nil { // otherwise the token might outlive the stream
			return err
		}
		return addToken(ctx, tx, t)
	})
}

// AddClipToken stores the token of a clip, which has no subject. Its stream may be gone, or "".
func (s *Store) AddClipToken(ctx context.Context, t Token) error {
	return s.change(ctx, "add token", func(tx *sql.Tx) error { return addToken(ctx, tx, t) })
}

// RenewPublisher extends a publisher's token, which keeps its id, so that closing it closes all its renewals. The caller sets
// Issued and Expires of t. The results are those of [Store.Renew].
func (s *Store) RenewPublisher(ctx context.Context, id string, t Token) (v Stream, _ Token, err error) {
	err = s.change(ctx, "renew token", func(tx *sql.Tx) error {
		was, err := tokenByID(ctx, tx, id)
		if errors.Is(err, sql.ErrNoRows) {
			return lost(ctx, tx, id)
		}
		if err == nil {
			err = lockStream(ctx, tx, was.Stream) // whoever closes the token waits, and then sees its new expiry
		}
		if err == nil {
			err = changed(tx.ExecContext(ctx, `UPDATE tokens SET expires_ms = CASE WHEN expires_ms > $2 THEN expires_ms ELSE $2 END
				WHERE id = $1 AND publisher = 1`, id, toMs(t.Expires)))
		}
		if errors.Is(err, ErrNotFound) {
			return ErrEnded
		}
		if err != nil {
			return err
		}
		t.ID, t.Scope, t.Stream, t.Subject, t.Publisher = id, was.Scope, was.Stream, was.Subject, true
		v, err = stream(ctx, tx, was.Stream)
		return err
	})
	return v, t, err
}

func addToken(ctx context.Context, q querier, t Token) error {
	_, err := q.ExecContext(ctx, `INSERT INTO tokens (`+tokenColumns+`) VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10)`,
		t.ID, t.Scope, t.Stream, t.Subject, flag(t.Publisher), toMs(t.Issued), toMs(t.Expires),
		textOrNull(t.Issuer), timeOrNull(t.Since), textOrNull(t.Shows))
	return err
}

func textOrNull(s string) sql.Null[string] { return sql.Null[string]{V: s, Valid: s != ""} }

func timeOrNull(t time.Time) sql.Null[int64] { return sql.Null[int64]{V: toMs(t), Valid: !t.IsZero()} }

func tokenByID(ctx context.Context, q querier, id string) (Token, error) {
	return scanToken(q.QueryRowContext(ctx, `SELECT `+tokenColumns+` FROM tokens WHERE id = $1`, id).Scan)
}

func scanToken(scan func(...any) error) (t Token, err error) {
	var publisher, issued, expires int64
	var issuer, shows sql.Null[string]
	var since sql.Null[int64]
	err = scan(&t.ID, &t.Scope, &t.Stream, &t.Subject, &publisher, &issued, &expires, &issuer, &since, &shows)
	t.Issuer, t.Since, t.Shows = issuer.V, timeOrZero(since), shows.V
	t.Publisher, t.Issued, t.Expires = publisher != 0, fromMs(issued), fromMs(expires)
	return t, err
}

// Tokens returns up to limit valid tokens ordered by id, starting behind after. An empty scope or stream means all.
func (s *Store) Tokens(ctx context.Context, now time.Time, scope, stream, after string, limit int) ([]Token, error) {
	where, args := ``, []any{toMs(now), after, limit}
	for _, only := range [][2]string{{"scope", scope}, {"stream", stream}} {
		if only[1] != "" { // a condition that may match everything would not use an index
			args = append(args, only[1])
			where += fmt.Sprintf(` AND %s = $%d`, only[0], len(args))
		}
	}
	all, err := list(ctx, s.read, scanToken, `SELECT `+tokenColumns+` FROM tokens WHERE expires_ms > $1 AND id > $2`+where+` ORDER BY id LIMIT $3`, args...)
	return all, explain("list tokens", err)
}

// Kick closes a token. For a viewer it also ends the seat and closes all other tokens of that seat. ErrNotFound: it has
// expired, or belongs to another scope than the given one.
func (s *Store) Kick(ctx context.Context, now time.Time, scope, id string) error {
	return s.change(ctx, "close token", func(tx *sql.Tx) error {
		t, err := tokenByID(ctx, tx, id)
		switch {
		case errors.Is(err, sql.ErrNoRows) && scope == "": // not for accounts, which could fill the list with ids that never were
			return kickLost(ctx, tx, now, id)
		case err != nil:
			return err
		case scope != "" && t.Scope != scope, !now.Before(t.Expires):
			return ErrNotFound
		}
		if err := kick(ctx, tx, now, t); err != nil || Anonymous(t.Subject) {
			return err
		}
		kicked := apitypes.Withdrawn{Kind: tokenKicked, Scope: t.Scope, ID: id}
		return saveWithdrawal(ctx, tx, now, apitypes.Withdrawal{Withdrawn: kicked, At: toMs(now), Until: toMs(t.Expires)})
	})
}

func kick(ctx context.Context, tx *sql.Tx, now time.Time, t Token) error {
	switch {
	case tokenid.IsClip(t.ID):
	case !t.Publisher:
		return endSeats(ctx, tx, now, seat{t.Stream, t.Subject})
	default:
		if err := lockStream(ctx, tx, t.Stream); err != nil { // otherwise a renewal might outlast its closing
			return err
		}
	}
	return closeTokens(ctx, tx, now, `id = $2`, t.ID)
}

// closeTokens makes relays refuse the tokens that match a condition, whose parameters start at $2.
func closeTokens(ctx context.Context, tx *sql.Tx, now time.Time, where string, args ...any) error {
	n, err := refuse(ctx, tx, now, where, args...)
	if err != nil || n == 0 {
		return err
	}
	return bump(ctx, tx, scopeRevision, now)
}

// refuse is closeTokens without a new revision for agents. It returns the number of tokens.
func refuse(ctx context.Context, tx *sql.Tx, now time.Time, where string, args ...any) (int64, error) {
	args = append([]any{toMs(now)}, args...)
	r, err := tx.ExecContext(ctx, `INSERT INTO closed (id, scope, expires_ms, after_rev, issued_ms)
		SELECT id, scope, expires_ms, (SELECT value FROM revisions WHERE name = 'scope'), CASE WHEN NOT `+isAnonymous+` THEN issued_ms END
		FROM tokens WHERE expires_ms + 0 > $1 AND `+where+` ON CONFLICT (id) DO NOTHING`, args...)
	if err != nil {
		return 0, err
	}
	if _, err := tx.ExecContext(ctx, `DELETE FROM tokens WHERE expires_ms + 0 > $1 AND `+where, args...); err != nil {
		return 0, err
	}
	return r.RowsAffected()
}

package store

import (
	"cmp"
	"context"
	"database/sql"
	"strconv"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/rights"
)

// Relays accept the tokens that were issued after the backup, although the store does not know them. These begin the
// random text in the id of a [Closed] that stands for all such tokens of a stream.
const (
	UnknownTokens    = "*"
	UnknownAnonymous = "*anonymous"
)

// maxSaveTime is how long it can take from the issue of a token until a backup has it.
const maxSaveTime = 5 * time.Second

// lostUntil returns when the store was restored, if a token that it has lost can still be valid; zero = none can.
func lostUntil(ctx context.Context, q querier, now time.Time) (time.Time, error) {
	var restored sql.Null[int64]
	err := q.QueryRowContext(ctx, `SELECT MAX(value) * 1000 FROM revisions WHERE name = 'restored' AND value > $1`,
		now.Add(-rights.MaxLife).Unix()).Scan(&restored)
	return timeOrZero(restored), err
}

// closeLostNow has a withdrawal that is made now reach the tokens that a restore has lost.
func closeLostNow(ctx context.Context, tx *sql.Tx, now time.Time, w apitypes.Withdrawal) error {
	restored, err := lostUntil(ctx, tx, now)
	if restored.IsZero() {
		return err
	}
	w.At = min(w.At, toMs(restored))
	return closeLost(ctx, tx, w)
}

// closeLost has relays refuse the tokens that a withdrawal may concern, and that the store has no record of: those from its backup
// up to the withdrawal. The ones that it knows to be valid work again once renewed. The caller makes a new revision afterwards.
func closeLost(ctx context.Context, tx *sql.Tx, w apitypes.Withdrawal) error {
	backup, err := backupTime(ctx, tx)
	if err != nil {
		return err
	}
	at, mark, streams := fromMs(w.At), strconv.FormatInt(w.At, 36), []string{w.Stream}
	lost := Closed{Scope: w.Scope, Issued: at, Expires: at.Add(rights.MaxLife)}
	if !backup.IsZero() {
		lost.Since = backup.Add(-maxSaveTime)
	}
	switch w.Kind {
	case tokenKicked:
		lost.ID, lost.Expires = w.ID, fromMs(w.Until)
		return addClosed(ctx, tx, lost)
	case madePrivate, streamRemoved:
		anonymous := Closed{ID: tokenid.New(w.Stream, UnknownAnonymous+mark), Scope: w.Scope, Expires: at.Add(rights.TicketLife)}
		if err := addClosed(ctx, tx, anonymous); err != nil || w.Kind == madePrivate {
			return err
		}
	case keyRemoved:
		if streams, err = list(ctx, tx, text, `SELECT id FROM streams WHERE scope = $1`, w.Scope); err != nil {
			return err
		}
	case viewersKicked, streamKeyRemoved:
	default:
		return nil
	}
	for _, stream := range streams {
		lost.ID = tokenid.New(stream, UnknownTokens+mark)
		if err := addClosed(ctx, tx, lost); err != nil {
			return err
		}
	}
	return nil
}

// kickLost closes a token by its id alone, if a restore may have lost it. Otherwise it returns sql.ErrNoRows.
func kickLost(ctx context.Context, tx *sql.Tx, now time.Time, id string) error {
	restored, err := lostUntil(ctx, tx, now)
	if restored.IsZero() {
		return cmp.Or(err, sql.ErrNoRows)
	}
	v, err := stream(ctx, tx, tokenid.Stream(id))
	if err != nil {
		return err
	}
	kicked := apitypes.Withdrawal{
		Withdrawn: apitypes.Withdrawn{Kind: tokenKicked, Scope: v.Scope, ID: id}, At: toMs(now), Until: toMs(restored.Add(rights.MaxLife)),
	}
	return cmp.Or(closeLost(ctx, tx, kicked), saveWithdrawal(ctx, tx, now, kicked))
}

func addClosed(ctx context.Context, tx *sql.Tx, c Closed) error {
	_, err := tx.ExecContext(ctx, `INSERT INTO closed (id, scope, expires_ms, after_rev, issued_ms, since_ms)
		VALUES ($1, $2, $3, (SELECT value FROM revisions WHERE name = 'scope'), $4, $5) ON CONFLICT (id) DO NOTHING`,
		c.ID, c.Scope, toMs(c.Expires), timeOrNull(c.Issued), timeOrNull(c.Since))
	return err
}

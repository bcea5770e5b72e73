package store

import (
	"context"
	"database/sql"
	"strconv"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/rights"
)

// Relays accept the tokens that were issued after the backup, although the store does not know them. These take the place of the
// random text in the id of a [Closed] that stands for all such tokens of a stream.
const (
	UnknownTokens    = "*"
	UnknownAnonymous = "*anonymous"
)

// issuedBefore stands for the tokens that a stream had at the time of a withdrawal. Those that are valid work again once renewed.
func issuedBefore(w apitypes.Withdrawal, stream string) Closed {
	at := fromMs(w.At)
	return Closed{ID: tokenid.New(stream, UnknownTokens+strconv.FormatInt(w.At, 36)), Scope: w.Scope, Issued: at, Expires: at.Add(rights.MaxLife)}
}

func (s *Store) closeAllUnknown(ctx context.Context, now time.Time, w apitypes.Withdrawal) error {
	streams, err := list(ctx, s.read, text, `SELECT id FROM streams WHERE scope = $1`, w.Scope)
	if err != nil {
		return explain("list streams", err)
	}
	all := make([]Closed, len(streams))
	for i, id := range streams {
		all[i] = issuedBefore(w, id)
	}
	return s.closeUnknown(ctx, now, all...)
}

// maxSaveTime is how long it can take from the issue of a token until a backup has it.
const maxSaveTime = 5 * time.Second

// closeUnknown has relays refuse tokens that the store has no record of. It knows all that were issued before its backup.
func (s *Store) closeUnknown(ctx context.Context, now time.Time, all ...Closed) error {
	return s.change(ctx, "close tokens", func(tx *sql.Tx) error {
		backup, err := backupTime(ctx, tx)
		if err != nil {
			return err
		}
		for _, c := range all {
			if !backup.IsZero() {
				c.Since = backup.Add(-maxSaveTime)
			}
			if err := addClosed(ctx, tx, c); err != nil {
				return err
			}
		}
		return bump(ctx, tx, scopeRevision, now)
	})
}

func addClosed(ctx context.Context, tx *sql.Tx, c Closed) error {
	_, err := tx.ExecContext(ctx, `INSERT INTO closed (id, scope, expires_ms, after_rev, issued_ms, since_ms)
		VALUES ($1, $2, $3, (SELECT value FROM revisions WHERE name = 'scope'), $4, $5) ON CONFLICT (id) DO NOTHING`,
		c.ID, c.Scope, toMs(c.Expires), timeOrNull(c.Issued), timeOrNull(c.Since))
	return err
}

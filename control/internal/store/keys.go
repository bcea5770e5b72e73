package store

import (
	"context"
	"database/sql"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/rights"
)

// SigningKey is a private key for signing tokens.
type SigningKey struct {
	ID      string // kid
	JWK     string // private
	Created time.Time
}

func signingKeys(ctx context.Context, q querier) ([]SigningKey, error) {
	return list(ctx, q, func(scan func(...any) error) (k SigningKey, err error) {
		var created int64
		err = scan(&k.ID, &k.JWK, &created)
		k.Created = fromMs(created)
		return k, err
	}, `SELECT kid, jwk, created_ms FROM signing_keys ORDER BY created_ms, kid`)
}

// AddSigningKey adds k unless there is a key younger than minAge, and reports whether it did: of several instances that
// rotate at once, one succeeds. Keys from the future do not count. A key is deleted when its successor is older than
// overlap, by which time the tokens that it signed have expired, unless a ticket that lasts longer still needs it.
func (s accountTables) AddSigningKey(ctx context.Context, k SigningKey, minAge, overlap time.Duration) (added bool, err error) {
	err = s.change(ctx, "add signing key", func(tx *sql.Tx) error {
		if err := bump(ctx, tx, scopeRevision, k.Created); err != nil { // first, because it locks the row
			return err
		}
		if err := dropSigningKeys(ctx, tx, k.Created, overlap); err != nil {
			return err
		}
		n, err := affected(tx.ExecContext(ctx, `INSERT INTO signing_keys (kid, jwk, created_ms) SELECT CAST($1 AS TEXT), CAST($2 AS TEXT), CAST($3 AS BIGINT)
			WHERE NOT EXISTS (SELECT 1 FROM signing_keys WHERE created_ms > $4 AND created_ms <= $5) AND (SELECT COUNT(*) FROM signing_keys) < $6`,
			k.ID, k.JWK, toMs(k.Created), toMs(k.Created.Add(-minAge)), toMs(k.Created.Add(maxAhead)), maxSigningKeys))
		if err != nil {
			return err
		}
		if n == 0 {
			return errUnneeded // the revision stays the same, too
		}
		return nil
	})
	if errors.Is(err, errUnneeded) {
		return false, nil
	}
	return err == nil, err
}

// maxSigningKeys is as many as a scope file can have. Rotation pauses while that many are needed.
const maxSigningKeys = 256

// dropSigningKeys deletes those that no valid token was signed with.
func dropSigningKeys(ctx context.Context, tx *sql.Tx, now time.Time, overlap time.Duration) error {
	var oldest sql.Null[int64]
	err := tx.QueryRowContext(ctx, `SELECT MIN(since_ms) FROM tokens WHERE since_ms IS NOT NULL AND expires_ms + 0 > $1`, toMs(now)).Scan(&oldest)
	if err != nil {
		return err
	}
	needed := toMs(now.Add(-overlap))
	if oldest.Valid { // an hour covers that a new key does not sign at once
		needed = min(needed, max(oldest.V, toMs(now.Add(-rights.MaxLife)))-time.Hour.Milliseconds())
	}
	_, err = tx.ExecContext(ctx, `DELETE FROM signing_keys WHERE created_ms < (SELECT MAX(created_ms) FROM signing_keys WHERE created_ms <= $1)`, needed)
	return err
}

// ReplaceSigningKeys deletes all signing keys, and adds k in their place.
func (s accountTables) ReplaceSigningKeys(ctx context.Context, k SigningKey) error {
	return s.change(ctx, "replace signing keys", func(tx *sql.Tx) error {
		if err := bump(ctx, tx, scopeRevision, k.Created); err != nil { // first, because it locks the row
			return err
		}
		if err := noteWithdrawal(ctx, tx, k.Created, apitypes.Withdrawn{Kind: keysRevoked}); err != nil {
			return err
		}
		if _, err := tx.ExecContext(ctx, `DELETE FROM signing_keys`); err != nil {
			return err
		}
		_, err := tx.ExecContext(ctx, `INSERT INTO signing_keys (kid, jwk, created_ms) VALUES ($1, $2, $3)`, k.ID, k.JWK, toMs(k.Created))
		return err
	})
}

// errUnneeded rolls back a change that turned out to be unnecessary.
var errUnneeded = errors.New("nothing to change")

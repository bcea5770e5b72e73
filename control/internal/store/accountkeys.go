package store

import (
	"context"
	"database/sql"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// MaxAccountKeys limits the keys of an account, besides the first.
const MaxAccountKeys = 100

// FirstKey is the id of the key that an account was created with.
const FirstKey = "first"

// AccountKey is the hash of a key of an account.
type AccountKey struct {
	ID         string // "key_…", or FirstKey
	Scope      string
	Name       string // for people; may be empty
	SecretHash string // of the key "ak_…"
	Created    time.Time
}

const accountKeyColumns = `id, scope, name, secret_hash, created_ms`

func scanAccountKey(scan func(...any) error) (k AccountKey, err error) {
	var created int64
	err = scan(&k.ID, &k.Scope, &k.Name, &k.SecretHash, &created)
	k.Created = fromMs(created)
	return k, err
}

// AddAccountKey adds a key to an account. ErrNotFound: there is no such account.
func (s accountTables) AddAccountKey(ctx context.Context, k AccountKey) error {
	return s.change(ctx, "add account key", func(tx *sql.Tx) error {
		if err := lockAccount(ctx, tx, k.Scope); err != nil {
			return err
		}
		if err := room(ctx, tx, MaxAccountKeys, `SELECT COUNT(*) FROM account_keys WHERE scope = $1`, k.Scope); err != nil {
			return err
		}
		_, err := tx.ExecContext(ctx, `INSERT INTO account_keys (`+accountKeyColumns+`) VALUES ($1, $2, $3, $4, $5)`,
			k.ID, k.Scope, k.Name, k.SecretHash, toMs(k.Created))
		return err
	})
}

// AccountKeys returns the keys of an account, oldest first.
func (s accountTables) AccountKeys(ctx context.Context, scope string) ([]AccountKey, error) {
	a, err := s.Account(ctx, scope)
	if err != nil {
		return nil, err
	}
	var all []AccountKey
	if a.SecretHash != "" {
		all = append(all, AccountKey{ID: FirstKey, Scope: scope, SecretHash: a.SecretHash, Created: a.Created})
	}
	more, err := list(ctx, s.read, scanAccountKey, `SELECT `+accountKeyColumns+` FROM account_keys WHERE scope = $1 ORDER BY created_ms, id`, scope)
	return append(all, more...), explain("list account keys", err)
}

// AccountKeyID returns the id of an account's key that has this hash, or ErrNotFound or ErrUnconfirmed.
func (s accountTables) AccountKeyID(ctx context.Context, scope, secretHash string) (id string, err error) {
	var held bool
	err = s.read.QueryRowContext(ctx, `SELECT id, `+isUnconfirmed+` FROM (
		SELECT '`+FirstKey+`' AS id FROM accounts WHERE scope = $2 AND secret_hash = $1
		UNION ALL SELECT id FROM account_keys WHERE secret_hash = $1 AND scope = $2) AS found`, secretHash, scope).Scan(&id, &held)
	if held {
		return "", ErrUnconfirmed
	}
	return id, explain("read account key", err)
}

// RemoveAccountKey deletes a key. Unless keepIssued is set, it also closes the tokens and deletes the stream keys that were made with it.
func (s accountTables) RemoveAccountKey(ctx context.Context, now time.Time, scope, id string, keepIssued bool) error {
	return s.change(ctx, "remove account key", func(tx *sql.Tx) error {
		if err := removeAccountKey(ctx, tx, scope, id); err != nil {
			return err
		}
		if keepIssued {
			return noteWithdrawal(ctx, tx, now, apitypes.Withdrawn{Kind: keyRetired, Scope: scope, ID: id})
		}
		if err := closeIssued(ctx, tx, now, scope, id); err != nil {
			return err
		}
		return noteWithdrawal(ctx, tx, now, apitypes.Withdrawn{Kind: keyRemoved, Scope: scope, ID: id})
	})
}

func removeAccountKey(ctx context.Context, tx *sql.Tx, scope, id string) error {
	if err := lockAccount(ctx, tx, scope); err != nil {
		return err
	}
	if id == FirstKey {
		return changed(tx.ExecContext(ctx, `UPDATE accounts SET secret_hash = '' WHERE scope = $1 AND secret_hash <> ''`, scope))
	}
	return changed(tx.ExecContext(ctx, `DELETE FROM account_keys WHERE id = $1 AND scope = $2`, id, scope))
}

// closeIssued ends what a key of a locked account has issued, and the tokens whose issuer is unknown.
func closeIssued(ctx context.Context, tx *sql.Tx, now time.Time, scope, key string) error {
	const (
		tokens = `tokens WHERE tokens.scope = $1 AND issuer IN ($2, 'unknown')`
		keys   = `stream_keys JOIN streams ON streams.id = stream WHERE streams.scope = $1 AND issuer = $2`
	)
	streams, err := list(ctx, tx, text, `SELECT stream FROM `+tokens+` UNION SELECT stream FROM `+keys+` ORDER BY 1`, scope, key)
	if err != nil {
		return err
	}
	for _, id := range streams { // renewals wait, and then find their token closed
		if err := lockStream(ctx, tx, id); err != nil && !errors.Is(err, ErrNotFound) {
			return err
		}
	}
	if _, err := tx.ExecContext(ctx, `DELETE FROM seats WHERE (stream, subject) IN (SELECT stream, subject FROM `+tokens+` AND publisher = 0)`, scope, key); err != nil {
		return err
	}
	made, err := list(ctx, tx, func(scan func(...any) error) (k StreamKey, err error) {
		err = scan(&k.Stream, &k.ID)
		return k, err
	}, `SELECT stream, stream_keys.id FROM `+keys, scope, key)
	if err != nil {
		return err
	}
	for _, k := range made {
		if err := removeStreamKey(ctx, tx, now, k.Stream, k.ID); err != nil {
			return err
		}
	}
	return closeTokens(ctx, tx, now, `scope = $2 AND issuer IN ($3, 'unknown')`, scope, key)
}

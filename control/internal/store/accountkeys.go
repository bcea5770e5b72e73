package store

import (
	"context"
	"database/sql"
	"errors"
	"time"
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

// HasAccountKey reports whether an account has a key, other than its first, with this hash.
func (s accountTables) HasAccountKey(ctx context.Context, scope, secretHash string) (bool, error) {
	k, err := scanAccountKey(s.read.QueryRowContext(ctx, `SELECT `+accountKeyColumns+` FROM account_keys WHERE secret_hash = $1`, secretHash).Scan)
	if errors.Is(err, sql.ErrNoRows) {
		return false, nil
	}
	return k.Scope == scope, explain("read account key", err)
}

// RemoveAccountKey deletes a key. What it was used for stays.
func (s accountTables) RemoveAccountKey(ctx context.Context, scope, id string) error {
	return s.change(ctx, "remove account key", func(tx *sql.Tx) error {
		if id == FirstKey {
			return changed(tx.ExecContext(ctx, `UPDATE accounts SET secret_hash = '' WHERE scope = $1 AND secret_hash <> ''`, scope))
		}
		return changed(tx.ExecContext(ctx, `DELETE FROM account_keys WHERE id = $1 AND scope = $2`, id, scope))
	})
}

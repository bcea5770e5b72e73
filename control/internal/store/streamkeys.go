package store

import (
	"context"
	"database/sql"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// MaxStreamKeys limits the keys of a stream.
const MaxStreamKeys = 100

// tokenReuse is how long a stream key gets the same token again. Encoders that cannot stay connected come back every few
// seconds, and every token is kept until it expires.
const tokenReuse = time.Minute

// StreamKey is the hash of a secret with which an encoder publishes one stream.
type StreamKey struct {
	ID         string // "key_…", the subject of the tokens made with it
	Stream     string
	Name       string // for people; may be empty
	SecretHash string // of the key "sk_…"
	Created    time.Time
	Issuer     string // id of the account's key that made it; "" = none did
}

const streamKeyColumns = `id, stream, name, secret_hash, created_ms, issuer`

func scanStreamKey(scan func(...any) error) (k StreamKey, err error) {
	var created int64
	var issuer sql.Null[string]
	err = scan(&k.ID, &k.Stream, &k.Name, &k.SecretHash, &created, &issuer)
	k.Created, k.Issuer = fromMs(created), issuer.V
	return k, err
}

// AddStreamKey adds a key to a stream of a scope. ErrNotFound: the scope has no such stream.
func (s streamTables) AddStreamKey(ctx context.Context, scope string, k StreamKey) error {
	return s.change(ctx, "add stream key", func(tx *sql.Tx) error {
		if err := lockOwnStream(ctx, tx, scope, k.Stream); err != nil {
			return err
		}
		return addStreamKey(ctx, tx, k)
	})
}

func addStreamKey(ctx context.Context, tx *sql.Tx, k StreamKey) error {
	if err := room(ctx, tx, MaxStreamKeys, `SELECT COUNT(*) FROM stream_keys WHERE stream = $1`, k.Stream); err != nil {
		return err
	}
	_, err := tx.ExecContext(ctx, `INSERT INTO stream_keys (`+streamKeyColumns+`) VALUES ($1, $2, $3, $4, $5, $6)`,
		k.ID, k.Stream, k.Name, k.SecretHash, toMs(k.Created), textOrNull(k.Issuer))
	return err
}

// StreamKeys returns the keys of a stream, oldest first.
func (s streamTables) StreamKeys(ctx context.Context, stream string) ([]StreamKey, error) {
	all, err := list(ctx, s.read, scanStreamKey, `SELECT `+streamKeyColumns+` FROM stream_keys WHERE stream = $1 ORDER BY created_ms, id`, stream)
	return all, explain("list stream keys", err)
}

// StreamKey returns the key with a hash, or ErrNotFound or ErrUnconfirmed.
func (s streamTables) StreamKey(ctx context.Context, secretHash string) (StreamKey, error) {
	var held bool
	row := s.read.QueryRowContext(ctx, `SELECT `+streamKeyColumns+`, `+isUnconfirmed+` FROM stream_keys WHERE secret_hash = $1`, secretHash)
	k, err := scanStreamKey(func(columns ...any) error { return row.Scan(append(columns, &held)...) })
	if held {
		return StreamKey{}, ErrUnconfirmed
	}
	return k, explain("read stream key", err)
}

// RemoveStreamKey deletes a key and closes the tokens made with it.
func (s streamTables) RemoveStreamKey(ctx context.Context, now time.Time, scope, stream, id string) error {
	return s.change(ctx, "remove stream key", func(tx *sql.Tx) error {
		if err := lockOwnStream(ctx, tx, scope, stream); err != nil {
			return err
		}
		if err := removeStreamKey(ctx, tx, now, stream, id); err != nil {
			return err
		}
		return noteWithdrawal(ctx, tx, now, apitypes.Withdrawn{Kind: streamKeyRemoved, Scope: scope, Stream: stream, ID: id})
	})
}

// removeStreamKey is RemoveStreamKey for a locked stream.
func removeStreamKey(ctx context.Context, tx *sql.Tx, now time.Time, stream, id string) error {
	if err := changed(tx.ExecContext(ctx, `DELETE FROM stream_keys WHERE id = $1 AND stream = $2`, id, stream)); err != nil {
		return err
	}
	return closeTokens(ctx, tx, now, `stream = $2 AND subject = $3 AND publisher = 1`, stream, id)
}

// AddKeyToken stores t, a publisher's token whose subject is the key that it is made with, and returns it, or the one
// that this key got within the last minute. ErrNotFound: the key was removed.
func (s streamTables) AddKeyToken(ctx context.Context, t Token) (Token, error) {
	err := s.change(ctx, "add token", func(tx *sql.Tx) error {
		if err := lockStream(ctx, tx, t.Stream); err != nil { // otherwise the token might outlive the key
			return err
		}
		n := 0
		if err := tx.QueryRowContext(ctx, `SELECT COUNT(*) FROM stream_keys WHERE id = $1`, t.Subject).Scan(&n); err != nil {
			return err
		}
		if n == 0 {
			return ErrNotFound
		}
		restored, err := lostUntil(ctx, tx, t.Issued) // relays may refuse an earlier token together with the lost ones
		if err != nil {
			return err
		}
		reusable := max(toMs(t.Issued.Add(-tokenReuse)), toMs(restored.Add(time.Second)))
		last, err := scanToken(tx.QueryRowContext(ctx, `SELECT `+tokenColumns+` FROM tokens WHERE stream = $1 AND subject = $2 AND publisher = 1
			AND issued_ms > $3 AND issued_ms <= $4 ORDER BY issued_ms DESC LIMIT 1`, t.Stream, t.Subject, reusable, toMs(t.Issued)).Scan)
		switch {
		case err == nil:
			t = last
			return nil
		case !errors.Is(err, sql.ErrNoRows):
			return err
		}
		return addToken(ctx, tx, t)
	})
	return t, err
}

// lockOwnStream is lockStream for a stream of a scope.
func lockOwnStream(ctx context.Context, tx *sql.Tx, scope, id string) error {
	return changed(tx.ExecContext(ctx, `UPDATE streams SET taken = taken WHERE id = $1 AND scope = $2`, id, scope))
}

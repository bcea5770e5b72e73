package agentdocs

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/token"
)

// Signing keys.
const (
	keyAlgorithm = "ES256"
	// KeyLead is how long relays know a new key before tokens are signed with it.
	KeyLead = time.Minute
	// maxTokenLife bounds the lifetime of all tokens but tickets, and so how long an old key is kept at least.
	maxTokenLife = 7 * 24 * time.Hour
)

// Signer returns the newest key that all relays must know by now.
func (t *Snapshot) Signer(now time.Time) *token.Key {
	best := t.file.Keys[0]
	for i, k := range t.Keys {
		if !now.Before(k.Created.Add(KeyLead)) {
			best = t.file.Keys[i]
		}
	}
	return best
}

// RotateKey adds a signing key if the newest one is too old.
func (c *Cache) RotateKey(ctx context.Context) error {
	now := time.Now()
	if t := c.Snapshot(); t != nil && now.Before(t.newestKey(now).Add(c.rotate)) {
		return nil
	}
	return AddSigningKey(ctx, c.store, now, c.rotate)
}

// newestKey returns when the newest key was made. Keys from the future, made by a clock that ran ahead, are ignored.
func (t *Snapshot) newestKey(now time.Time) (made time.Time) {
	for _, k := range t.Keys {
		if !k.Created.After(now) {
			made = k.Created
		}
	}
	return made
}

// AddSigningKey adds a signing key unless there is one younger than age.
func AddSigningKey(ctx context.Context, to *store.Store, now time.Time, age time.Duration) error {
	key, err := NewSigningKey(now)
	if err == nil {
		_, err = to.AddSigningKey(ctx, key, age, maxTokenLife+KeyLead)
	}
	return err
}

// RevokeSigningKeys replaces all signing keys with a new one, which is used at once.
func RevokeSigningKeys(ctx context.Context, in *store.Store, now time.Time) error {
	key, err := NewSigningKey(now)
	if err != nil {
		return err
	}
	return in.ReplaceSigningKeys(ctx, key)
}

// NewSigningKey makes a key for signing tokens.
func NewSigningKey(now time.Time) (store.SigningKey, error) {
	key, err := token.GenerateKey(keyAlgorithm, "", nil)
	if err != nil {
		return store.SigningKey{}, err
	}
	return store.SigningKey{ID: key.ID(), JWK: string(key.JSON()), Created: now}, nil
}

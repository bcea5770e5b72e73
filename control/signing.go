package control

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/control/store"
	"github.com/moqmesh/moqmesh/token"
)

// Signing keys.
const (
	keyAlgorithm = "ES256"
	// KeyLead is how long relays know a new key before tokens are signed with it.
	KeyLead = time.Minute
	// maxTokenLife bounds the lifetime of tokens, and so how long an old key is kept.
	maxTokenLife = 7 * 24 * time.Hour
)

// signer returns the newest key that all relays must know by now.
func (t *snapshot) signer(now time.Time) *token.Key {
	best := t.file.Keys[0]
	for i, k := range t.Keys {
		if !now.Before(k.Created.Add(KeyLead)) {
			best = t.file.Keys[i]
		}
	}
	return best
}

// rotateKey adds a signing key if the newest one is too old.
func (s *storeCache) rotateKey(ctx context.Context) error {
	now := time.Now()
	if t := s.get(); t != nil && now.Before(t.newestKey(now).Add(s.rotate)) {
		return nil
	}
	return AddSigningKey(ctx, s.store, now, s.rotate)
}

// newestKey returns when the newest key was made. Keys from the future, made by a clock that ran ahead, are ignored.
func (t *snapshot) newestKey(now time.Time) (made time.Time) {
	for _, k := range t.Keys {
		if !k.Created.After(now) {
			made = k.Created
		}
	}
	return made
}

// AddSigningKey adds a signing key unless there is one younger than age.
func AddSigningKey(ctx context.Context, to *store.Store, now time.Time, age time.Duration) error {
	key, err := token.GenerateKey(keyAlgorithm, "", nil)
	if err != nil {
		return err
	}
	_, err = to.AddSigningKey(ctx, store.SigningKey{ID: key.ID(), JWK: string(key.JSON()), Created: now}, age, maxTokenLife+KeyLead)
	return err
}

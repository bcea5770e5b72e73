package access

import (
	"context"
	"crypto/subtle"
	"errors"
	"strings"

	"github.com/moqmesh/moqmesh/control/internal/store"
)

// ErrDenied stands for a missing, wrong or unsuitable credential. Callers are not told which.
var ErrDenied = errors.New("no access")

// Account checks an account key, and returns the account's scope.
func Account(ctx context.Context, in *store.Store, key string) (scope string, err error) {
	scope, ok := scopeOfKey(key)
	if !ok {
		return "", ErrDenied
	}
	a, err := in.Account(ctx, scope)
	if errors.Is(err, store.ErrNotFound) {
		return "", ErrDenied
	}
	if err != nil {
		return "", err
	}
	known := subtle.ConstantTimeCompare([]byte(a.SecretHash), []byte(Hash(key))) == 1
	if !known {
		known, err = in.HasAccountKey(ctx, scope, Hash(key))
	}
	if err == nil && !known {
		err = ErrDenied
	}
	return scope, err
}

// StreamKey checks the key of an encoder.
func StreamKey(ctx context.Context, in *store.Store, key string) (store.StreamKey, error) {
	if !strings.HasPrefix(key, "sk_") {
		return store.StreamKey{}, ErrDenied
	}
	k, err := in.StreamKey(ctx, Hash(key))
	if errors.Is(err, store.ErrNotFound) {
		err = ErrDenied
	}
	return k, err
}

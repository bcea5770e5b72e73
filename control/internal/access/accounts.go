package access

import (
	"context"
	"errors"
	"strings"

	"github.com/moqmesh/moqmesh/control/internal/store"
)

// ErrDenied stands for a missing, wrong or unsuitable credential. Callers are not told which.
var ErrDenied = errors.New("no access")

// Account checks an account key, and returns the account's scope and the id of the key.
func Account(ctx context.Context, in *store.Store, key string) (scope, id string, err error) {
	scope, ok := scopeOfKey(key)
	if !ok {
		return "", "", ErrDenied
	}
	id, err = in.AccountKeyID(ctx, scope, Hash(key))
	if errors.Is(err, store.ErrNotFound) {
		err = ErrDenied
	}
	return scope, id, err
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

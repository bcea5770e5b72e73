package shared

import (
	"context"
	"time"
)

const acmePrefix = "acme/"

// ACME is the shared form of a folder of certificates, for package acme.
type ACME struct {
	Store  *Store
	Server string // the id of this server
}

// Get returns a file. Without one the error is [io/fs.ErrNotExist].
func (a ACME) Get(ctx context.Context, name string) ([]byte, error) {
	return a.Store.Get(ctx, acmePrefix+name)
}

// Put creates or replaces a file.
func (a ACME) Put(ctx context.Context, name string, content []byte) error {
	return a.Store.Put(ctx, acmePrefix+name, content)
}

// Delete removes a file, if there is one.
func (a ACME) Delete(ctx context.Context, name string) error {
	return a.Store.Delete(ctx, acmePrefix+name)
}

// TryLock makes this the only server that asks the authority, for at most life.
func (a ACME) TryLock(ctx context.Context, life time.Duration) (unlock func(), err error) {
	return a.Store.TryLock(ctx, acmePrefix+"lock", a.Server, life)
}

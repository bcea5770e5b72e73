// Package store opens the store of the control API for the commands that work on it directly: those for backups and for
// signing keys. Its code is in an internal package, so that the schema can grow without adding to the public names.
package store

import (
	"context"

	"github.com/moqmesh/moqmesh/control/internal/store"
)

type (
	// Store is an open SQLite file or PostgreSQL database.
	Store = store.Store
	// Change is an entry of the audit trail.
	Change = store.Change
	// Recording adds a [Change] to the audit trail in the transaction that makes it.
	Recording = store.Recording
)

const (
	// Absence is how long a seat is kept after its session ended.
	Absence = store.Absence
	// Patience is how long a free seat is reserved for a waiting viewer who does not ask again.
	Patience = store.Patience
)

// Open opens the path of an SQLite file, or the URL of a PostgreSQL database.
func Open(at string) (*Store, error) { return store.Open(at) }

// IsPostgres reports whether [Open] takes a location for the URL of a PostgreSQL database.
func IsPostgres(at string) bool { return store.IsPostgres(at) }

// WithRecording returns a context in which changes to a store are added to the audit trail.
func WithRecording(ctx context.Context, r *Recording) context.Context {
	return store.WithRecording(ctx, r)
}

package control

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/control/internal/store"
)

// KeyLead is how long relays know a new key before tokens are signed with it.
const KeyLead = agentdocs.KeyLead

// AddSigningKey adds a signing key unless there is one younger than age.
func AddSigningKey(ctx context.Context, to *store.Store, now time.Time, age time.Duration) error {
	return agentdocs.AddSigningKey(ctx, to, now, age)
}

// RevokeSigningKeys replaces all signing keys with a new one. Every token that was issued so far becomes invalid.
func RevokeSigningKeys(ctx context.Context, in *store.Store, now time.Time) error {
	return agentdocs.RevokeSigningKeys(ctx, in, now)
}

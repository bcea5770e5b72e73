package parts

import (
	"crypto/rand"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/token"
)

// NewKey returns a secret of 130 random bits after a prefix.
func NewKey(prefix string) string { return prefix + strings.ToLower(rand.Text()) }

// ClusterToken signs a token that makes its holder a peer of relays. With a life of 0 it does not expire.
func ClusterToken(key *token.Key, holder string, from time.Time, life time.Duration) (string, error) {
	all := token.Patterns{token.Everything}
	claims := token.Claims{Scope: token.Scope{Publish: all, Subscribe: all}, Cluster: true, Subject: holder}
	if life > 0 {
		claims.IssuedAt, claims.Expires = from, from.Add(life)
	}
	return key.Sign(claims)
}

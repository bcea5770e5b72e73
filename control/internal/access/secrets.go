package access

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"unicode/utf8"
)

// Hash is how secrets are stored. They are long and random, so a plain SHA-256 is enough.
func Hash(secret string) string {
	sum := sha256.Sum256([]byte(secret))
	return hex.EncodeToString(sum[:])
}

// newName returns prefix and n random letters and digits, of five bits each.
func newName(prefix string, n int) string {
	const alphabet = "abcdefghijklmnopqrstuvwxyz234567"
	b := make([]byte, n)
	rand.Read(b)
	for i := range b {
		b[i] = alphabet[b[i]%32]
	}
	return prefix + string(b)
}

// Lengths of the random part of a name.
const (
	shortName = 16 // for identifiers
	typedName = 26 // for secrets that are typed into cameras: 130 bits
	longName  = 52 // for secrets: 260 bits
)

// NewOperatorKey returns a new key for the file of operator keys.
func NewOperatorKey() string { return newName("ok_", longName) }

// NewAccountKey returns a new key for an account. It contains the account's scope.
func NewAccountKey(scope string) string {
	return newName("ak_"+strings.TrimPrefix(scope, "tn_")+"_", longName)
}

// scopeOfKey returns the scope that an account key contains.
func scopeOfKey(key string) (scope string, ok bool) {
	rest, ok := strings.CutPrefix(key, "ak_")
	name, _, found := strings.Cut(rest, "_")
	return "tn_" + name, ok && found && utf8.ValidString(name) && !strings.Contains(name, "\x00") // PostgreSQL takes only text
}

// NewID returns a new identifier that begins with prefix.
func NewID(prefix string) string { return newName(prefix, shortName) }

// NewStreamKey returns a new key for an encoder.
func NewStreamKey() string { return newName("sk_", typedName) }

// NewTicket returns a ticket for joining a fleet.
func NewTicket() string { return newName("jt_", typedName) }

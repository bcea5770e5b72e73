package control

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"strings"

	"github.com/moqmesh/moqmesh/internal/source"
	"github.com/moqmesh/moqmesh/internal/text"
)

// keyFile holds what a file of keys says, and watches it. It is empty without a file.
type keyFile[T any] struct{ file *source.Source[[]T] }

// open reads the file for the first time; "" = there is none.
func (k *keyFile[T]) open(ctx context.Context, name string, parse func([]byte) ([]T, error), log *slog.Logger) (err error) {
	if name == "" {
		return nil
	}
	k.file, err = source.New(source.Config[[]T]{Locations: []string{name}, Parse: source.One(parse), Log: log})
	if err != nil {
		return err
	}
	return k.file.Load(ctx)
}

func (k *keyFile[T]) run(ctx context.Context) error {
	if k.file == nil {
		<-ctx.Done()
		return context.Cause(ctx)
	}
	return k.file.Run(ctx)
}

// reload reads the file now.
func (k *keyFile[T]) reload(ctx context.Context) error {
	if k.file == nil {
		return nil
	}
	return k.file.Load(ctx)
}

func (k *keyFile[T]) keys() []T {
	if k.file == nil {
		return nil
	}
	return k.file.Get()
}

// keyring holds the agents' keys.
type keyring struct{ keyFile[string] }

// ParseKeys reads a file of keys, one on each line, with # for comments. Errors do not contain keys.
func ParseKeys(doc []byte) ([]string, error) {
	var keys []string
	err := eachKey(doc, func(n int, line string) error {
		keys = append(keys, line)
		return longEnough(n, line)
	})
	if err != nil {
		return nil, err
	}
	return keys, nil
}

// eachKey calls do with each line that holds a key, and its number. A file without any is an error.
func eachKey(doc []byte, do func(n int, line string) error) error {
	n, found := 0, false
	for line := range strings.Lines(string(doc)) {
		n++
		line = text.Trim(line)
		if line == "" || line[0] == '#' {
			continue
		}
		found = true
		if err := do(n, line); err != nil {
			return err
		}
	}
	if !found {
		return errors.New("no key in the file")
	}
	return nil
}

func longEnough(n int, key string) error {
	if len(key) < text.MinKey {
		return fmt.Errorf("line %d: a key of %d bytes, want at least %d", n, len(key), text.MinKey)
	}
	return nil
}

// has compares in constant time.
func (k *keyring) has(key string) bool {
	found := 0
	for _, known := range k.keys() {
		found |= subtle.ConstantTimeCompare([]byte(hash(key)), []byte(hash(known)))
	}
	return found == 1
}

// ownsToken checks a token made by NodeToken.
func (k *keyring) ownsToken(node, token string) bool {
	found := 0
	for _, known := range k.keys() {
		found |= subtle.ConstantTimeCompare([]byte(NodeToken(known, node)), []byte(token))
	}
	return found == 1
}

// NodeToken returns the token with which the relay at a URL reads its list of peers. It is derived from the agents' key
// and valid as long as that key is.
func NodeToken(meterKey, nodeURL string) string {
	mac := hmac.New(sha256.New, []byte(meterKey))
	mac.Write([]byte("connect " + strings.TrimRight(nodeURL, "/")))
	return "nt_" + hex.EncodeToString(mac.Sum(nil))
}

// hash is how secrets are stored. They are long and random, so a plain SHA-256 is enough.
func hash(secret string) string {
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

// newAccountKey returns a new key for an account. It contains the account's scope.
func newAccountKey(scope string) string {
	return newName("ak_"+strings.TrimPrefix(scope, "tn_")+"_", longName)
}

// scopeOfKey returns the scope that an account key contains.
func scopeOfKey(key string) (scope string, ok bool) {
	rest, ok := strings.CutPrefix(key, "ak_")
	name, _, found := strings.Cut(rest, "_")
	return "tn_" + name, ok && found && isText(name)
}

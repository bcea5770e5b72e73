package access

import (
	"cmp"
	"context"
	"crypto/subtle"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"strings"
	"sync/atomic"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/source"
	"github.com/moqmesh/moqmesh/internal/text"
)

// keyFile holds what a file of keys says, and watches it. It is empty without a file. Only the valid lines of the newest content count:
// a key that has been deleted opens nothing, even if it was the last, or another line has a mistake.
type keyFile[T any] struct {
	file  *source.Source[[]T]
	valid atomic.Pointer[[]T]
}

// open reads the file for the first time; "" = there is none.
func (k *keyFile[T]) open(ctx context.Context, name string, parse func([]byte) ([]T, error), log *slog.Logger) (err error) {
	if name == "" {
		return nil
	}
	keep := func(doc []byte) ([]T, error) {
		valid, err := parse(doc)
		k.valid.Store(&valid)
		return valid, err
	}
	lines := source.Lines{Refused: "key file has a mistake; only its valid keys work"}
	k.file, err = source.New(source.Config[[]T]{Locations: []string{name}, Parse: source.One(keep), Log: log, Lines: lines})
	if err != nil {
		return err
	}
	return k.file.Load(ctx)
}

// Run watches the file until ctx ends.
func (k *keyFile[T]) Run(ctx context.Context) error {
	if k.file == nil {
		<-ctx.Done()
		return context.Cause(ctx)
	}
	return k.file.Run(ctx)
}

// Reload reads the file now.
func (k *keyFile[T]) Reload(ctx context.Context) error {
	if k.file == nil {
		return nil
	}
	return k.file.Load(ctx)
}

func (k *keyFile[T]) keys() []T {
	valid := k.valid.Load()
	if valid == nil || errors.Is(k.file.Status().Err, fs.ErrNotExist) {
		return nil
	}
	return *valid
}

// AgentKeys holds the agents' keys.
type AgentKeys struct{ keyFile[string] }

// Open reads the file for the first time; "" = there is none.
func (k *AgentKeys) Open(ctx context.Context, name string, log *slog.Logger) error {
	return k.open(ctx, name, ParseKeys, log)
}

// ParseKeys reads a file of keys, one on each line, with # for comments. It returns the valid ones also with an error, which contains no key.
func ParseKeys(doc []byte) ([]string, error) {
	var keys []string
	err := eachKey(doc, func(n int, line string) error {
		err := longEnough(n, line)
		if err == nil {
			keys = append(keys, line)
		}
		return err
	})
	return keys, err
}

// eachKey calls do with each line that holds a key, and its number, and returns the first error. A file without any is one.
func eachKey(doc []byte, do func(n int, line string) error) (first error) {
	n, found := 0, false
	for line := range strings.Lines(string(doc)) {
		n++
		line = text.Trim(line)
		if line == "" || line[0] == '#' {
			continue
		}
		found = true
		first = cmp.Or(first, do(n, line))
	}
	if !found {
		return errors.New("no key in the file")
	}
	return first
}

func longEnough(n int, key string) error {
	if len(key) < text.MinKey {
		return fmt.Errorf("line %d: a key of %d bytes, want at least %d", n, len(key), text.MinKey)
	}
	return nil
}

// Has compares in constant time.
func (k *AgentKeys) Has(key string) bool {
	found := 0
	for _, known := range k.keys() {
		found |= subtle.ConstantTimeCompare([]byte(Hash(key)), []byte(Hash(known)))
	}
	return found == 1
}

// OwnsToken checks a token made by NodeToken.
func (k *AgentKeys) OwnsToken(node, token string) bool {
	found := 0
	for _, known := range k.keys() {
		found |= subtle.ConstantTimeCompare([]byte(apitypes.NodeToken(known, node)), []byte(token))
	}
	return found == 1
}

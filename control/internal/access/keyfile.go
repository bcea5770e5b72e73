package access

import (
	"context"
	"crypto/subtle"
	"errors"
	"fmt"
	"log/slog"
	"strings"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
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
	if k.file == nil {
		return nil
	}
	return k.file.Get()
}

// AgentKeys holds the agents' keys.
type AgentKeys struct{ keyFile[string] }

// Open reads the file for the first time; "" = there is none.
func (k *AgentKeys) Open(ctx context.Context, name string, log *slog.Logger) error {
	return k.open(ctx, name, ParseKeys, log)
}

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

package auth

import (
	"sync"

	"github.com/moqmesh/moqmesh/internal/rights"
	"github.com/moqmesh/moqmesh/token"
)

// maxViewed bounds the cached patterns. When there are more, the cache is emptied.
const maxViewed = 100_000

// views caches a scope relative to the paths that sessions dial, so that sessions at one path share
// their patterns: there may be thousands of both.
type views struct {
	of token.Scope

	mu       sync.Mutex // guards the rest
	at       map[string]token.Scope
	patterns int // in at, each path counted as one more
}

func newViews(of token.Scope) *views { return &views{of: of, at: make(map[string]token.Scope)} }

// relativeTo returns the scope relative to a path. Callers do not change it.
func (v *views) relativeTo(path string) token.Scope {
	v.mu.Lock()
	defer v.mu.Unlock()
	path = token.Clean(path)
	if known, ok := v.at[path]; ok {
		return known
	}
	s := rights.At(v.of, path)
	size := 1 + len(s.Publish) + len(s.Subscribe)
	if v.patterns+size > maxViewed {
		clear(v.at)
		v.patterns = 0
	}
	v.at[path] = s
	v.patterns += size
	return s
}

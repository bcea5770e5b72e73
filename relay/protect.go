package relay

import (
	"strings"
	"sync"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/token"
)

// protection tells the origin which broadcasts to pull over two routes: those that the configuration
// names, and those that the control API does.
type protection struct {
	origin *moq.Origin

	mu       sync.Mutex // guards what follows; both are replaced, never changed
	patterns token.Patterns
	prefixes map[string]bool
}

// configure applies cluster.protect.
func (p *protection) configure(c conf.Cluster) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.patterns = nil
	for _, pattern := range c.Protect {
		p.patterns = append(p.patterns, pattern.Pattern)
	}
	p.applyLocked()
}

// follow replaces the paths at and below which the control API wants broadcasts protected.
func (p *protection) follow(prefixes []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.prefixes = make(map[string]bool, len(prefixes))
	for _, prefix := range prefixes {
		p.prefixes[strings.Trim(prefix, "/")] = true
	}
	p.applyLocked()
}

func (p *protection) applyLocked() {
	patterns, prefixes := p.patterns, p.prefixes
	p.origin.Protect(func(path string) bool {
		for at := path; at != ""; at = at[:max(strings.LastIndexByte(at, '/'), 0)] {
			if prefixes[at] {
				return true
			}
		}
		return patterns.Match(path)
	})
}

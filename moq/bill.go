package moq

import (
	"slices"

	"github.com/moqmesh/moqmesh/internal/route"
)

// Bill returns what is paid for a path, and what the cheapest known route costs; ok is false unless it has readers.
func (o *Origin) Bill(path string) (b route.Bill, ok bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.table.Bill(path)
}

// Bills returns the same for all paths that have readers.
func (o *Origin) Bills() []route.Bill {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Collect(o.table.Bills())
}

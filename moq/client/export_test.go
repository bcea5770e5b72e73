package client

import (
	"github.com/moqmesh/moqmesh/internal/test/testnumbers"
	"github.com/moqmesh/moqmesh/moq/transport"
)

// Over makes a client dial on a simulated network.
func (o Options) Over(dial transport.DialConfig) *Options {
	o.dial, o.TLS = dial, dial.TLS
	return &o
}

// DialConfig is what Over has set.
func (o Options) DialConfig() transport.DialConfig { return o.dial }

// Reset ends a group early.
func (g *Group) Reset(err error) { g.w.Abort(err) }

// NumberNext gives the next group the number that belongs to an index, and declares those that are left out before it.
func (t *Track) NumberNext(numbers testnumbers.Numbering, index int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.next = numbers.Declare(t.w, uint64(index))
}

package store

import (
	"testing"

	"github.com/moqmesh/moqmesh/archive/internal/chunk"
)

func TestAccountsShareTheIndexCache(t *testing.T) {
	c, other, used := newIndexCache(500_000), new(page), new(page)
	index := []chunk.Summary{{Spans: make([]chunk.Span, 1000)}} // 48 kB
	c.put(&Run{Broadcast: "b/cam"}, other, index)
	c.put(&Run{Broadcast: "a/cam"}, used, index)
	for range 300 {
		c.put(&Run{Broadcast: "a/cam"}, new(page), index)
		if c.get(used) == nil {
			t.Fatal("an index in use was evicted")
		}
	}
	if kept := c.get(other) != nil; !kept || len(c.byPage) != 10 {
		t.Errorf("%d indexes, want 10; the other account's is among them: %t", len(c.byPage), kept)
	}
}

package moq

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/route"
)

const many = 10 * pathBatch

func numbered(i int) string { return fmt.Sprintf("live/%06d", i) }

// TestLargeLinkComesAndGoes: work that is done in batches is complete when the call returns.
func TestLargeLinkComesAndGoes(t *testing.T) {
	for _, linger := range []time.Duration{0, time.Second} {
		o := NewRoutedOrigin(route.Config{Self: 99, Linger: linger}, NewCache(0))
		first, standby := join(t, o, 1), join(t, o, 2)
		var all, kept []string
		for i := range many {
			all = append(all, numbered(i))
			first.announce(numbered(i), 1, 7, 1)
			if i%2 == 0 {
				kept = append(kept, numbered(i))
				standby.announce(numbered(i), 5, 7, 2)
			}
		}
		w := o.Watch("live", Reader{})
		read := func(want Change) (paths []string) {
			for ev, ok := w.Next(); ok; ev, ok = w.Next() {
				if ev.Change == want {
					paths = append(paths, ev.Path)
				}
			}
			return paths
		}
		if got := read(Started); !slices.Equal(got, all) || !slices.Equal(o.Paths("", Reader{}), all) {
			t.Fatalf("linger %v: a watcher starts with %d paths, want %d in order", linger, len(got), len(all))
		}
		if _, ok := o.Watch("", Reader{ID: 7}).Next(); ok {
			t.Error("the publisher is told of its own broadcasts")
		}

		first.Leave(at)
		for _, path := range kept {
			if n := o.names[path]; n.serving != standby.id || len(n.supplies) != 1 {
				t.Fatalf("linger %v: %s comes from %v, with %d supplies", linger, path, n.serving, len(n.supplies))
			}
		}
		o.Advance(at.Add(linger))
		if got := o.Paths("", Reader{}); !slices.Equal(got, kept) || len(o.names) != len(kept) {
			t.Errorf("linger %v: %d paths and %d names are left, want %d", linger, len(got), len(o.names), len(kept))
		}
		if got := len(read(Ended)); got != many-len(kept) {
			t.Errorf("linger %v: %d paths have ended, want %d", linger, got, many-len(kept))
		}
		o.Advance(at.Add(time.Minute))
		o.Advance(at.Add(2 * time.Minute))
		if due, _ := o.Due(); !due.IsZero() {
			t.Errorf("linger %v: something is still due at %v", linger, due)
		}
	}
}

// TestReadersAreReportedInOrder: the table admits broadcasts to a link in the order in which it hears of their readers. Of a
// crowd that needs several batches, those who came first are reported first.
func TestReadersAreReportedInOrder(t *testing.T) {
	o := NewRoutedOrigin(route.Config{Self: 99}, NewCache(0))
	var reported []string
	o.Protect(func(path string) bool {
		reported = append(reported, path)
		return false
	})
	var want []string
	o.mu.Lock()
	for i := range 2 * many { // each path changes twice
		o.readersChangedLocked(numbered(i % many))
	}
	o.mu.Unlock()
	for i := range many {
		want = append(want, numbered(i))
	}
	if o.Advance(at); !slices.Equal(reported, want) {
		t.Errorf("%d paths are reported, beginning with %v, want %d in order", len(reported), reported[:3], len(want))
	}
}

package interop

import (
	"crypto/rand"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"
)

// unique makes a broadcast name that no other cell and no earlier run has used.
func unique(name string) string {
	return name + "-" + strings.ToLower(rand.Text()[:10])
}

// sideBySide runs subtests that mostly wait, several at a time: more than the machine has
// processors, by which go test bounds parallel tests. wait returns when all are over.
func sideBySide(t *testing.T, several int) (run func(name string, cell func(*testing.T)), wait func()) {
	var g errgroup.Group
	g.SetLimit(several)
	run = func(name string, cell func(*testing.T)) {
		g.Go(func() error { t.Run(name, cell); return nil })
	}
	return run, func() { g.Wait() }
}

// TestMatrix runs every cell against one relay.
func TestMatrix(t *testing.T) {
	t.Parallel()
	r := startRelay(t, relayConfig{})
	cells := []struct {
		name string
		run  func(*testing.T, *relay)
	}{
		{"moq-load", loadCells},
		{"node", nodeCells},
		{"moq", mediaCells},
		{"chromium", chromiumCells},
	}
	for _, c := range cells {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			c.run(t, r)
		})
	}
}

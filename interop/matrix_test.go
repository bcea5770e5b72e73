//go:build interop

package interop

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// TestMatrix runs the cells that need no browser against one relay.
func TestMatrix(t *testing.T) {
	t.Parallel()
	r := testrelay.Start(t, testrelay.Config{})
	cells := []struct {
		name string
		run  func(*testing.T, *testrelay.Relay)
	}{
		{"node", nodeCells},
		{"moq", mediaCells},
	}
	for _, c := range cells {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			c.run(t, r)
		})
	}
}

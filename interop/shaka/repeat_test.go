//go:build interop && long

package shaka

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// TestShakaRepeatedly: it plays twenty times running.
func TestShakaRepeatedly(t *testing.T) {
	t.Parallel()
	b, r := testbrowser.Shared(t), testrelay.Start(t, testrelay.Config{})
	for range 20 {
		t.Run("round", func(t *testing.T) { shakaCells(t, r, b) })
	}
}

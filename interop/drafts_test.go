//go:build interop

package interop

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// TestDrafts sends media through the relay in every draft of moq-transport that a peer speaks,
// each pinned by the peer's own option.
func TestDrafts(t *testing.T) {
	t.Parallel()
	r := testrelay.Start(t, testrelay.Config{})
	for _, v := range testrelay.Drafts(14, 22) {
		t.Run("moq/"+v, func(t *testing.T) {
			t.Parallel()
			exportCell(t, r, "moqt", v)
		})
	}
	t.Run("moq-clock-ietf/moq-transport-18", func(t *testing.T) {
		t.Parallel()
		clockCell(t, r)
	})
}

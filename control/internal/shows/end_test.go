package shows

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

func TestEndOfACopy(t *testing.T) {
	part := func(position, duration int64) Part {
		return Part{TimelinePart: apitypes.TimelinePart{PositionMs: 1000 * position, DurationMs: 1000 * duration}}
	}
	for name, c := range map[string]Copy{
		"a restart":                  {part(0, 10), part(10, 30)},
		"the primary came back":      {part(0, 20), part(10, 20)},
		"a run between was deleted":  {part(0, 10), part(30, 10)},
		"retention took the opening": {part(0, 0), part(25, 15)},
	} {
		if got := c.End(); got != 40*time.Second {
			t.Errorf("%s: it ends at %v, want 40s", name, got)
		}
	}
}

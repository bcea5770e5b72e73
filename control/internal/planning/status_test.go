package planning

import (
	"fmt"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/treeplan"
)

func TestKnownRoundTripsAreListedOnce(t *testing.T) {
	const near, far = 1500 * time.Microsecond, 80 * time.Millisecond
	plan := &treeplan.Plan{Regions: []string{"a", "b", "c"}, RoundTrips: [][]time.Duration{{0, 0, near}, {0, 0, far}, {near, far, 0}}}
	if got, want := fmt.Sprint(roundTripsOf(plan)), "map[c:map[a:1.5 b:80]]"; got != want {
		t.Errorf("roundTripsOf() = %s, want %s", got, want)
	}
}

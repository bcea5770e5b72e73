//go:build timing

package timing

import (
	"fmt"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/selection"
	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestLatencyBudget gives Chromium a budget of 25 ms for a cheaper region that is further away.
func TestLatencyBudget(t *testing.T) {
	testtool.LongOnly(t)
	s := testfleet.StartStage(t, testbrowser.Shared(t), 10*time.Minute)
	s.API.Steering, s.API.Relays[1].Tier = &selection.Steering{BudgetMs: 25}, 1
	const near = 10 * time.Millisecond
	s.Edges[1].SetRoundTrip(near)
	for further, want := range map[time.Duration]string{15 * time.Millisecond: "east", 40 * time.Millisecond: "west"} {
		s.Edges[0].SetRoundTrip(near + further)
		for viewer := range 5 {
			t.Run(fmt.Sprint(further, " ", viewer), func(t *testing.T) {
				p := s.Watch(t)
				var region string
				p.Become(t, `document.body.innerText.includes("Live from")`)
				p.Evaluate(t, `document.body.innerText.match(/Live from (\w+)/)[1]`, &region)
				if region != want {
					_, timings := s.API.Report()
					t.Errorf("plays from %s, want %s: %+v", region, want, timings)
				}
			})
		}
	}
}

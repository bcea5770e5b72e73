package quality

import (
	"slices"
	"testing"

	"github.com/moqmesh/moqmesh/internal/evidence"
)

// TestStallReplacesAssumedPlaying: an API that stopped has assumed that a player played on, and another hears of its stall.
func TestStallReplacesAssumedPlaying(t *testing.T) {
	stall := evidence.Sample{From: 52_000, To: 54_000, StalledMs: 2000, Screen: evidence.Screen{Stalls: 1}}
	for name, c := range map[string]struct {
		playedUntil int64
		want        []evidence.Sample
	}{
		"assumed":  {60_000, []evidence.Sample{{From: 1000, To: 52_000}, stall}},
		"reported": {90_000, []evidence.Sample{{From: 1000, To: 90_000}}},
	} {
		played := evidence.Sample{From: 1000, To: c.playedUntil}
		for _, order := range [][]evidence.Sample{{played, stall}, {stall, played}} {
			var s evidence.Series
			for _, sample := range order {
				extend(&s, evidence.Series{Observer: evidence.Player, Samples: []evidence.Sample{sample}})
			}
			if !slices.Equal(s.Samples, c.want) {
				t.Errorf("%s, first from %d: %+v", name, order[0].From, s.Samples)
			}
		}
	}
}

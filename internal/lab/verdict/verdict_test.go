package verdict

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

func TestJudge(t *testing.T) {
	for name, c := range map[string]struct {
		rounds []Pair
		want   Verdict
	}{
		"equal":                 {[]Pair{{100, 100}, {100, 100}, {100, 100}}, Same},
		"within the tolerance":  {[]Pair{{100, 102}, {100, 102}, {100, 102}}, Same},
		"within the resolution": {[]Pair{{2, 2.9}, {2, 2.9}, {2, 2.9}}, Same},
		"within the scatter":    {[]Pair{{100, 106}, {100, 101}, {100, 108}}, Same},
		"one bad round":         {[]Pair{{100, 100}, {100, 900}, {100, 101}}, Noisy},
		"zero in both":          {[]Pair{{0, 0}, {0, 0}, {0, 0}}, Same},
		"up from zero":          {[]Pair{{0, 10}, {0, 11}, {0, 12}}, Worse},
		"on a slowing machine":  {[]Pair{{100, 110}, {200, 221}, {400, 438}}, Worse},
		"cheaper":               {[]Pair{{100, 50}, {100, 51}, {100, 52}}, Better},
		"two rounds":            {[]Pair{{1, 100}, {1, 100}}, Undecided},
	} {
		got := Judge(c.rounds, 1)
		if got.Verdict != c.want {
			t.Errorf("%s: %+v, want %s", name, got, c.want)
		}
	}
}

func TestMedians(t *testing.T) {
	got := Judge([]Pair{{40, 80}, {10, 20}, {30, 900}, {20, 40}}, 1)
	if got.Median != (Pair{25, 60}) || math.Abs(got.Ratio-2) > 1e-9 {
		t.Errorf("%+v, want medians of 25 and 60, and a ratio of 2", got)
	}
}

// TestErrorRates simulates a machine whose speed varies by a third between rounds. Each measurement scatters, and a
// share of them is disturbed, which doubles the cost.
func TestErrorRates(t *testing.T) {
	testtool.Slow(t)
	const runs = 20_000
	for _, c := range []struct {
		rounds                     int
		factor, scatter, disturbed float64
		least, most                float64
	}{
		{rounds: 3, factor: 1, scatter: 0.05, most: 0.003},
		{rounds: 5, factor: 1, scatter: 0.05, most: 0.001},
		{rounds: 5, factor: 1, scatter: 0.3, most: 0.006},
		{rounds: 5, factor: 1, scatter: 0.05, disturbed: 0.1, most: 0.001},
		{rounds: 30, factor: 1, scatter: 0.05, most: 0.001},
		{rounds: 5, factor: 1.15, scatter: 0.02, least: 0.95, most: 1},
		{rounds: 5, factor: 1.35, scatter: 0.05, least: 0.95, most: 1},
		{rounds: 9, factor: 1.2, scatter: 0.05, least: 0.95, most: 1},
		{rounds: 5, factor: 3, scatter: 0.05, disturbed: 0.1, least: 0.9, most: 1},
	} {
		random := rand.New(rand.NewPCG(1, 2))
		measure := func(cost float64) float64 {
			if random.Float64() < c.disturbed {
				cost *= 2
			}
			return cost * math.Exp(c.scatter*random.NormFloat64())
		}
		alarms := 0
		for range runs {
			rounds := make([]Pair, c.rounds)
			for i := range rounds {
				cost := 100 * math.Exp(random.NormFloat64()/3)
				rounds[i] = Pair{measure(cost), measure(cost * c.factor)}
			}
			if Judge(rounds, 1).Verdict == Worse {
				alarms++
			}
		}
		rate := float64(alarms) / runs
		if rate < c.least || rate > c.most {
			t.Errorf("%+v: %.4f of the runs are worse", c, rate)
		}
	}
}

package whatif

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// Home sends for 0.10 and r1 for 0.01. Through r1, r2 is 8 ms late and r3 40 ms.
const (
	hubPrices     = `"prices_per_gb": {"currency": "USD", "viewers": 0.01, "within_region": 0, "between_regions": 0.1, "from": {"r1": {"between_regions": 0.01}}}`
	hubRoundTrips = `"round_trips_ms": {"r0": {"r1": 20, "r2": 20, "r3": 20}, "r1": {"r2": 16, "r3": 80}, "r2": {"r3": 90}}`
)

// askAboutHub asks about 540 GB a day to r2 and r3, and ten times as much from each to its viewers.
func askAboutHub(t *testing.T, keys string) Answer {
	t.Helper()
	f := fleetOf(t, 4, 1, keys)
	load := EvenLoad(f, 10, 5, 100)
	if err := load.WatchOnlyIn(f, []string{"r2", "r3"}); err != nil {
		t.Fatal(err)
	}
	return ask(t, Question{File: f, Load: load, WithRules: true})
}

func curveOf(c CheapestTrees) (text string) {
	for _, p := range c.Curve {
		text += fmt.Sprint(p.PerDay, p.Waypoints, " ")
	}
	return text
}

func TestCurveOfCostAgainstBudget(t *testing.T) {
	c := askAboutHub(t, hubPrices+","+hubRoundTrips).Rules.CheapestTrees
	if got, want := curveOf(c), "108 [] 108 [] 108 [] 108 [] 64.8 [r1] 64.8 [r1] 64.8 [r1] 64.8 [r1] "; got != want {
		t.Errorf("the curve is %s, want %s", got, want)
	}
	if c.Enabled || *c.BudgetMs != 25 || c.PerDay != (Effect{108, 108}) || c.Cheapest != 64.8 || c.FromHome != 108 || c.UnknownPairs != 0 {
		t.Errorf("%+v", c)
	}
}

func TestNoShareOfAnIncompleteBill(t *testing.T) {
	for _, missing := range []string{`"viewers": 0.01, `, `"within_region": 0, `} {
		c := askAboutHub(t, strings.Replace(hubPrices, missing, "", 1)+","+hubRoundTrips+`, "cheapest_trees": true`).Rules.CheapestTrees
		if doc, err := json.Marshal(c); err != nil || c.Saving != 43.2 || strings.Contains(string(doc), "share_of_bill") {
			t.Errorf("without %s: %s, %v", missing, doc, err)
		}
	}
}

// With the key, the figure is what the routing tables choose, and the curve agrees with it.
func TestTreesSaveWhatTheCurveSays(t *testing.T) {
	for key, points := range map[string]int{`{"budget_ms": 45}`: 9, "true": 8} {
		a := askAboutHub(t, hubPrices+","+hubRoundTrips+`, "cheapest_trees": `+key)
		c := a.Rules.CheapestTrees
		if !c.Enabled || c.PerDay != (Effect{108, 64.8}) || c.Saving != 43.2 || *c.Share != 0.2 || a.PerDay.After != 172.8 || len(c.Curve) != points || c.Curve[4].PerDay != 64.8 {
			t.Errorf("%s: %+v", key, c)
		}
	}
}

func TestCurveWithoutRoundTrips(t *testing.T) {
	c := askAboutHub(t, hubPrices).Rules.CheapestTrees
	if got, want := curveOf(c), "108 [] 108 [] 108 [] 108 [] 108 [] 108 [] 108 [] 64.8 [r1] "; got != want || c.UnknownPairs != 6 {
		t.Errorf("the curve is %s with %d unknown pairs, want %s with 6", got, c.UnknownPairs, want)
	}
}

func TestRoundTripsOfThePlan(t *testing.T) {
	v := fleet.NewState(epoch, fleetOf(t, 3, 1, hubPrices)).Overview(epoch)
	for i := range v.Links {
		v.Links[i].RTTms = 30
	}
	v.CheapestTrees = &apitypes.Trees{RoundTripsMs: map[string]map[string]float64{"r2": {"r0": 31, "r1": 7.5}}}
	if got, want := fmt.Sprint(RoundTrips(v)), "map[[r0 r1]:30ms [r0 r2]:31ms [r1 r2]:7.5ms]"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

// A viewer saves 0.01 in r1, and a copy there costs 0.02. Each of ten streams has 8.64 GB a day.
func TestPricesIncludeTheLinks(t *testing.T) {
	f := fleetOf(t, 2, 1, `"prices_per_gb": {"currency": "USD", "viewers": 0.09, "between_regions": 0.02, "from": {"r1": {"viewers": 0.08}}}`)
	for each, want := range map[int]struct{ links, saving float64 }{1: {0, 0}, 3: {0, 0}, 103: {1.728, 86.4 - 1.728}} {
		load := EvenLoad(f, 10, 0.8, 10*each)
		if err := load.WatchOnlyIn(f, []string{"r0"}); err != nil {
			t.Fatal(err)
		}
		p := ask(t, Question{File: f, Load: load, WithRules: true}).Rules.Prices
		if p.Links != (Effect{0, want.links}) || math.Abs(p.Saving-want.saving) > 0.02*want.saving {
			t.Errorf("%d viewers of each stream: %+v, want %+v", each, p, want)
		}
	}
}

// BenchmarkRules asks about 100 regions whose round trips are all known, without the estimate for near origins.
func BenchmarkRules(b *testing.B) {
	rng := rand.New(rand.NewPCG(1, 1))
	prices, roundTrips := `"r0": {"between_regions": 0.1}`, make(map[[2]string]time.Duration)
	for a := 1; a < 100; a++ {
		prices += fmt.Sprintf(`, "r%d": {"between_regions": %.3f, "viewers": %.3f}`, a, 0.01+rng.Float64()/10, 0.05+rng.Float64()/20)
		for other := range a {
			roundTrips[fleet.Pair(fmt.Sprint("r", a), fmt.Sprint("r", other))] = time.Duration(10+rng.IntN(250)) * time.Millisecond
		}
	}
	f := fleetOf(b, 100, 1, `"prices_per_gb": {"currency": "USD", "viewers": 0.08, "from": {`+prices+`}}, `+randomCosts(rng, 100, 0.03))
	for _, rules := range []bool{false, true} {
		b.Run(fmt.Sprint("rules ", rules), func(b *testing.B) {
			for b.Loop() {
				ask(b, Question{File: f, Load: EvenLoad(f, MaxStreams, 5, 100), Publishers: map[string]float64{"r0": 1}, RoundTrips: roundTrips, WithRules: rules})
			}
		})
	}
}

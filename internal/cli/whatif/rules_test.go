package whatif

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"
)

// gigabytesPerDay is what 1 Mbit/s amounts to.
const gigabytesPerDay = 10.8

const listPrices = `"prices_per_gb": {"currency": "USD", "viewers": 0.08, "between_regions": 0.02, "within_region": 0.01, "from": {"r1": {"viewers": 0.01}}}`

// Four viewers who choose among four edges at random use 4(1 - 0.75⁴) = 2.73 of them.
func TestAffinitySavesCopies(t *testing.T) {
	f := fleetOf(t, 1, 4, strings.ReplaceAll(listPrices, "r1", "r0"))
	for _, c := range []struct {
		streams, viewers int
		lost             []string
		off, on          float64
	}{{50, 50, nil, 2.73, 1}, {1e6, 1e6, nil, 2.73, 1}, {1, 1e6, nil, 4, 4}, {1000, 1, nil, 1, 1}, {50, 50, []string{"e0-0", "e0-1", "e0-2"}, 1, 1}} {
		a := ask(t, Question{File: f, Load: EvenLoad(f, c.streams, 5, c.viewers), Then: Trouble{Lost: c.lost}, WithRules: true}).Rules.Affinity
		if saved := (a.Copies.Off - a.Copies.On) * 5 * gigabytesPerDay * 0.01; math.Abs(a.PerStream.Off-c.off) > 0.2 || a.PerStream.On != c.on || math.Abs(a.Saving-saved) > 0.01 {
			t.Errorf("%v: %+v", c, a)
		}
	}
}

// Each of three regions has 500 Mbit/s of viewers, and r1 is cheap.
func TestPricesMoveViewers(t *testing.T) {
	for name, c := range map[string]struct {
		further           time.Duration // between r0 and r1
		capacity, prepaid uint64        // of r1, and of r0
		lost              []string
		cheap             float64 // Mbit/s of r1
		order             string
	}{
		"near":        {further: 15, cheap: 1000, order: "[r1 (0.01 USD a GB)"},
		"far":         {further: 40, cheap: 500},
		"capacity":    {further: 15, capacity: 800e6, cheap: 720, order: "r1 (near its capacity)]"},
		"prepaid":     {further: 15, prepaid: 300e6, cheap: 700},
		"lost origin": {further: 15, lost: []string{"o1"}, cheap: 0, order: "r1 (its origin has failed)]"},
		"lost home":   {further: 15, lost: []string{"o0"}, cheap: 1000, order: "r0 (its origin has failed)]"},
	} {
		f := fleetOf(t, 3, 1, listPrices)
		f.Regions[1].Capacity, f.Regions[0].Prepaid = c.capacity, c.prepaid
		s := map[[2]string]time.Duration{{"r0", "r1"}: c.further * time.Millisecond, {"r0", "r2"}: time.Second, {"r1", "r2"}: time.Second}
		p := ask(t, Question{File: f, Load: EvenLoad(f, 10, 5, 100), Then: Trouble{Lost: c.lost}, RoundTrips: s, WithRules: true}).Rules.Prices
		saved := (c.cheap-500)*gigabytesPerDay*0.07 + p.Links.Off - p.Links.On
		if math.Abs(p.Mbps["r1"].On-c.cheap) > 2 || math.Abs(p.Saving-saved) > 2 || !strings.Contains(fmt.Sprint(p.Order), c.order) || p.Assumed != nil {
			t.Errorf("%s: %+v", name, p)
		}
	}
}

func TestStreamsStartAtNearOrigins(t *testing.T) {
	off, on := fleetOf(t, 3, 1, listPrices), fleetOf(t, 3, 1, listPrices+`, "near_origins": true`)
	q := Question{File: off, Changed: on, Load: EvenLoad(off, 10, 5, 100), Publishers: map[string]float64{"r1": 0.4}, WithRules: true}
	a := ask(t, q)
	if got := fmt.Sprint(a.Publishers, rates(a)["o1>o0"], rates(a)["o0>o1"]); got != "map[o0:{50 30} o1:{0 20} o2:{0 0}] {0 20} {50 30}" {
		t.Errorf("turned on: %s", got)
	}
	if n := a.Rules.NearOrigins; !n.Enabled || n.Local != (Effect{0.8, 0}) || n.Remote != (Effect{1.2, 1.2}) {
		t.Errorf("%+v", n)
	}
	q.File, q.Then.Lost = on, []string{"o1"}
	if a = ask(t, q); a.Publishers["o1"] != (Change[float64]{20, 0}) || a.Publishers["o0"].After != 50 || len(a.CutOff.After.Relays) > 0 {
		t.Errorf("without the near origin: %v, %v", a.Publishers, a.CutOff)
	}
}

// Streams that nobody watches do not take the publishers' shares.
func TestNearOriginsWithMoreStreamsThanViewers(t *testing.T) {
	f := fleetOf(t, 3, 1, `"near_origins": true`)
	for _, streams := range []int{10, 50, 5000} {
		got := rates(ask(t, Question{File: f, Load: EvenLoad(f, streams, 5, 10), Publishers: map[string]float64{"r1": 0.4}}))
		if got["o1>o0"].After != 20 {
			t.Errorf("%d streams: %v, want 20 Mbit/s towards home", streams, got)
		}
	}
}

func TestCapacityTowardsHome(t *testing.T) {
	f := fleetOf(t, 3, 1, `"near_origins": true, "link_costs": {"r1": {"r2": 1}}, "link_capacities": {"r1": {"r0": "30 Mbit/s"}}`)
	got := rates(ask(t, Question{File: f, Load: EvenLoad(f, 10, 5, 100), Publishers: map[string]float64{"r1": 1}}))
	if direct := got["o1>o0"].After; direct > 30 || direct+got["o2>o0"].After != 50 {
		t.Errorf("%v", got)
	}
}

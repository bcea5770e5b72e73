package trees

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/cli/whatif"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// cloud is some regions, by index. Streams are published in region 0.
type cloud struct {
	prices       [][]float64 // of a gigabyte, by sender and receiver
	roundTripsMs [][]float64 // 0 = unknown
}

func newCloud(regions int, link func(from, to int) (price, roundTripMs float64)) (c cloud) {
	for from := range regions {
		prices, roundTrips := make([]float64, regions), make([]float64, regions)
		for to := range regions {
			if to != from {
				prices[to], roundTrips[to] = link(from, to)
			}
		}
		c.prices, c.roundTripsMs = append(c.prices, prices), append(c.roundTripsMs, roundTrips)
	}
	return c
}

// only returns some of the regions, in that order.
func (c cloud) only(regions []int) cloud {
	return newCloud(len(regions), func(from, to int) (float64, float64) {
		return c.prices[regions[from]][regions[to]], c.roundTripsMs[regions[from]][regions[to]]
	})
}

// madeUpCloud scatters regions over a map, and prices them in one of three ways: by the sender, by distance, or by the
// sender with a higher price between two providers.
func madeUpCloud(r *rand.Rand, regions int) cloud {
	type region struct {
		x, y, price float64
		provider    int
	}
	all, tariff := make([]region, regions), r.IntN(3)
	for i := range all {
		all[i] = region{250 * r.Float64(), 100 * r.Float64(), []float64{0.01, 0.02, 0.02, 0.05, 0.08, 0.09, 0.12, 0.15}[r.IntN(8)], r.IntN(2)}
	}
	return newCloud(regions, func(from, to int) (float64, float64) {
		a, b := all[from], all[to]
		roundTrip := math.Round(5 + math.Hypot(a.x-b.x, a.y-b.y))
		switch {
		case tariff == 0:
			return 0.01 + a.price/4 + 0.02*math.Floor(roundTrip/40), roundTrip
		case tariff == 1 && a.provider != b.provider:
			return 0.07 + a.price, roundTrip
		}
		return a.price, roundTrip
	})
}

// randomAudience returns at least one region, and never the source.
func randomAudience(r *rand.Rand, regions int) []int {
	audience := r.Perm(regions - 1)[:1+r.IntN(regions-1)]
	for i := range audience {
		audience[i]++
	}
	return audience
}

func regionID(i int) string { return "r" + strconv.Itoa(i) }

// Values of cheapest_trees.
var (
	off      = false
	noBudget = true
)

func budgetOf(ms int) any { return map[string]int{"budget_ms": ms} }

// file returns the fleet file of a cloud. Each region is one relay, which has the region's id.
func (c cloud) file(tb testing.TB, trees any) *fleet.File {
	tb.Helper()
	type object = map[string]any
	var regions []object
	from, roundTrips := object{}, object{}
	for i := range c.prices {
		id := regionID(i)
		regions = append(regions, object{"id": id, "origin": object{"id": id, "url": "https://" + id + ".example/", "viewers": true}})
		prices, earlier := object{}, object{}
		for to, price := range c.prices[i] {
			if to != i {
				prices[regionID(to)] = price
			}
			if to < i && c.roundTripsMs[i][to] > 0 {
				earlier[regionID(to)] = c.roundTripsMs[i][to]
			}
		}
		from[id], roundTrips[id] = object{"to": prices}, earlier
	}
	text, err := json.Marshal(object{
		"home": regionID(0), "regions": regions, "cheapest_trees": trees, "round_trips_ms": roundTrips,
		"prices_per_gb": object{"currency": "USD", "from": from},
	})
	if err != nil {
		tb.Fatal(err)
	}
	f, err := fleet.Parse(text)
	if err != nil {
		tb.Fatal(err)
	}
	return f
}

// outcome is what the routes of one stream amount to.
type outcome struct {
	cost   float64 // of a gigabyte
	lateMs float64 // the most that any region, with or without viewers, is behind its direct link
}

// route lets the routing tables of all relays settle for a stream with an audience, and then again after some regions are lost.
func (c cloud) route(tb testing.TB, trees any, audience []int, lost ...int) (o outcome) {
	tb.Helper()
	q := whatif.Question{
		File: c.file(tb, trees),
		Load: whatif.Load{Streams: []whatif.Stream{{Name: "live/cam", Mbps: 1}}, Edges: make(map[string]whatif.EdgeLoad)},
	}
	for _, region := range audience {
		q.Load.Edges[regionID(region)] = whatif.EdgeLoad{Viewers: 1, Pulls: []float64{1}}
	}
	for _, region := range lost {
		q.Then.Lost = append(q.Then.Lost, regionID(region))
	}
	a, err := whatif.Ask(q)
	if err != nil || a.Restless || len(a.CutOff.After.Relays) > 0 {
		tb.Fatalf("error %v, restless %t, cut off %v", err, a.Restless, a.CutOff.After.Relays)
	}
	paid := make(map[[2]int]bool)
	for _, r := range a.Routes {
		region, delay := indexOf(tb, r.Relay), 0.0
		for i := 1; i < len(r.After); i++ {
			from, to := indexOf(tb, r.After[i-1]), indexOf(tb, r.After[i])
			delay += c.roundTripsMs[from][to] / 2
			if slices.Contains(audience, region) && !paid[[2]int{from, to}] {
				paid[[2]int{from, to}] = true
				o.cost += c.prices[from][to]
			}
		}
		o.lateMs = max(o.lateMs, delay-c.roundTripsMs[0][region]/2)
	}
	return o
}

func indexOf(tb testing.TB, id string) int {
	tb.Helper()
	i, err := strconv.Atoi(strings.TrimPrefix(id, "r"))
	if err != nil {
		tb.Fatal(err)
	}
	return i
}

// ratios collects costs over their optimum.
type ratios struct {
	sum, worst float64
	count      int
}

func (r *ratios) add(cost, optimum float64) {
	r.sum, r.worst, r.count = r.sum+cost/optimum, max(r.worst, cost/optimum), r.count+1
}

func (r *ratios) mean() float64 { return r.sum / float64(r.count) }

func (r *ratios) String() string {
	return fmt.Sprintf("%.4f on average and %.4f at worst, of %d", r.mean(), r.worst, r.count)
}

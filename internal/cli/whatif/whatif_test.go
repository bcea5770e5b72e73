package whatif

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// fleetOf returns regions r0, r1, … with origins o0, o1, … and edges e0-0, e0-1, …
func fleetOf(t testing.TB, regions, edges int, settings string) *fleet.File {
	t.Helper()
	var listed []string
	for r := range regions {
		var list []string
		for e := range edges {
			list = append(list, fmt.Sprintf(`{"id": "e%d-%d", "url": "https://e%[1]d-%[2]d/"}`, r, e))
		}
		listed = append(listed, fmt.Sprintf(`{"id": "r%d", "origin": {"id": "o%[1]d", "url": "https://o%[1]d/"}, "edges": [%s]}`, r, strings.Join(list, ",")))
	}
	f, err := fleet.Parse([]byte(`{"home": "r0", ` + settings + `, "regions": [` + strings.Join(listed, ",") + `]}`))
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// randomCosts pairs a share of the regions.
func randomCosts(rng *rand.Rand, regions int, share float64) string {
	var rows []string
	for a := range regions {
		var row []string
		for b := range a {
			if rng.Float64() < share {
				row = append(row, fmt.Sprintf(`"r%d": %d`, b, rng.IntN(100)))
			}
		}
		rows = append(rows, fmt.Sprintf(`"r%d": {%s}`, a, strings.Join(row, ",")))
	}
	return `"link_costs": {` + strings.Join(rows, ",") + `}`
}

func ask(t testing.TB, q Question) Answer {
	t.Helper()
	a, err := Ask(q)
	if err != nil || a.Restless {
		t.Fatalf("restless: %v, error: %v", a.Restless, err)
	}
	return a
}

func rates(a Answer) map[string]Change[float64] {
	all := make(map[string]Change[float64])
	for _, l := range a.Links {
		all[l.Sender+">"+l.Receiver] = l.Mbps
	}
	return all
}

// The single points of failure are those relays and links without which the routing tables leave somebody out.
func TestSinglePointsAgreeWithTables(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	for i := range testtool.Rounds(8, 40, 40) {
		regions := 1 + rng.IntN(6)
		f := fleetOf(t, regions, 1+rng.IntN(2), fmt.Sprintf(`"spare_links": %v, %s`, i%2 == 0, randomCosts(rng, regions, 0.4)))
		var want []string
		try := func(p SinglePoint, then Trouble) {
			cut := ask(t, Question{File: f, Load: EvenLoad(f, 1, 1, 1), Then: then}).CutOff.After
			p.Edges, p.Regions = slices.DeleteFunc(cut.Relays, func(id string) bool { return id[0] == 'o' }), cut.Regions
			if len(p.Edges)+len(p.Regions) > 0 {
				want = append(want, p.String())
			}
		}
		n := newNetwork(f, Trouble{})
		for _, id := range n.relays {
			try(SinglePoint{Relay: id}, Trouble{Lost: []string{id}})
		}
		for _, l := range n.links {
			try(SinglePoint{Link: []string{l.dialler, l.ID}}, Trouble{Cut: [][2]string{{l.ID, l.dialler}}})
		}
		if got := SinglePoints(f); fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("fleet %d:\n%v, want\n%v", i, got, want)
		}
	}
}

// The load from the API reproduces the rates that it reports, and a lost edge's streams go where its viewers go.
func TestPresentLoad(t *testing.T) {
	f := fleetOf(t, 2, 2, `"link_costs": {}`)
	v := fleet.NewState(epoch, f).Overview(epoch)
	for i, l := range v.Links {
		v.Links[i].Mbps = new(map[string]float64{"e0-0": 7, "e0-1": 0, "o1": 48, "e1-0": 20, "e1-1": 35}[l.From])
	}
	v.Regions[1].Nodes[1].SendMbps, v.Regions[1].Nodes[2].SendMbps = 200, 700
	load, now, ok := Present(v)
	a := ask(t, Question{File: f, Load: load, Now: now, Then: Trouble{Lost: []string{"e1-0"}}})
	want := map[string]Change[float64]{"o0>e0-0": {7, 7}, "o0>o1": {48, 48}, "o1>e1-0": {20, 0}, "o1>e1-1": {35, 48}}
	if got := rates(a); !ok || fmt.Sprint(got) != fmt.Sprint(want) || a.Regions[1].Mbps != (Change[float64]{900, 900}) {
		t.Errorf("links %v, want %v; regions %v", got, want, a.Regions)
	}
}

// What does not fit into a link takes the next cheapest way.
func TestCapacity(t *testing.T) {
	f := fleetOf(t, 3, 1, `"link_costs": {"r0": {"r1": 1, "r2": 2}, "r1": {"r2": 50}}, "link_capacities": {"r0": {"r2": "30 Mbit/s"}}`)
	got := rates(ask(t, Question{File: f, Load: EvenLoad(f, 10, 5, 100)}))
	if got["o0>o2"].Before != 25 || got["o1>o2"].Before != 25 {
		t.Errorf("links: %v", got)
	}
}

// Benchmark200Relays loses home in fleets with so many regions, of whose pairs a share has a priced link.
func Benchmark200Relays(b *testing.B) {
	for regions, share := range map[int]float64{10: 1, 40: 1, 100: 0.03} {
		f := fleetOf(b, regions, 200/regions-1, randomCosts(rand.New(rand.NewPCG(1, 1)), regions, share))
		b.Run(fmt.Sprint(regions, " regions"), func(b *testing.B) {
			for b.Loop() {
				ask(b, Question{File: f, Load: EvenLoad(f, MaxStreams, 5, 100), Then: Trouble{Lost: []string{"o0"}}})
			}
		})
		b.Run(fmt.Sprint(regions, " regions, single points"), func(b *testing.B) {
			for b.Loop() {
				SinglePoints(f)
			}
		})
	}
}

package treeplan

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/internal/treelist"
)

func TestBranches(t *testing.T) {
	f := newFleet(t, NoBudget)
	f.streams = append(f.streams, Stream{Path: "cam/inner", Source: "home", Mbps: 5, Audience: []string{"a"}}, Stream{Path: "other", Source: "home", Mbps: 5, Audience: []string{"a"}})
	f.step()
	for region, want := range map[string][]treelist.Branch{
		"home": nil, "elsewhere": nil,
		"hub": {{Source: "home", Parent: "home", Detour: 1000}, {Source: "home", Streams: []string{"cam/inner"}, Parent: "home", Detour: 1000}},
		"a": {
			{Source: "home", Parent: "home", Detour: 1000}, {Source: "home", Streams: []string{"cam"}, Parent: "hub", Detour: 2000},
			{Source: "home", Streams: []string{"cam/inner"}, Parent: "home", Detour: 1000},
		},
	} {
		if diff := cmp.Diff(want, f.plan.Branches(region)); diff != "" {
			t.Errorf("branches of %s (-want +got):\n%s", region, diff)
		}
	}
}

func TestCheckRefusesDamagedPlans(t *testing.T) {
	for name, damage := range map[string]func(*Plan){
		"a loop":            func(p *Plan) { p.Streams["cam"].Parents[1] = 3 },
		"a stray parent":    func(p *Plan) { p.Streams["cam"].Parents[1] = 6 },
		"a fed source":      func(p *Plan) { p.Defaults["home"].Parents[0] = 1 },
		"an unknown source": func(p *Plan) { p.Regions[0] = "moved" },
		"a short row":       func(p *Plan) { p.RoundTrips[2] = nil },
	} {
		f := newFleet(t, NoBudget)
		f.step()
		damage(f.plan)
		if f.plan.Check() == nil {
			t.Errorf("a plan with %s passes", name)
		}
	}
}

// randomNetwork scatters regions over a map. The sender sets the price, which also rises with the distance.
func randomNetwork(r *rand.Rand, size int, budget time.Duration) Network {
	regions, places := make([]Region, size), make([][3]float64, size)
	for i := range regions {
		regions[i], places[i] = Region{ID: fmt.Sprint("r", i), Source: true}, [3]float64{250 * r.Float64(), 100 * r.Float64(), 0.15 * r.Float64()}
	}
	n := NewNetwork(regions, "r0", budget)
	for from, a := range places {
		for to, b := range places {
			if distance := math.Hypot(a[0]-b[0], a[1]-b[1]); from != to {
				n.Links[from][to] = Link{Price: a[2] + 0.01*math.Floor(distance/50), RoundTrip: time.Duration(2+distance) * ms}
			}
		}
	}
	return n
}

func randomStreams(r *rand.Rand, n Network, count int) []Stream {
	streams, ids := make([]Stream, count), n.ids()
	for i := range streams {
		s := Stream{Path: fmt.Sprint("account/stream-", i), Source: ids[r.IntN(len(ids))], Mbps: 0.5 + 8*r.Float64()}
		for _, at := range r.Perm(len(ids))[:1+r.IntN(len(ids))] {
			s.Audience = append(s.Audience, ids[at])
		}
		streams[i] = s
	}
	return streams
}

// Whatever happens to a network, every tree of every plan reaches every region in time, through no leaf, over links that are dialled.
func TestEveryTreeKeepsTheBudget(t *testing.T) {
	for seed := range testtool.Rounds[uint64](10, 100, 2000) {
		r := rand.New(rand.NewPCG(seed, 0))
		whole := randomNetwork(r, 3+r.IntN(8), time.Duration(r.IntN(60))*ms)
		f := &fleet{T: t, now: time.Unix(1e9, 0)}
		for range 20 {
			a, b := whole.Regions[r.IntN(len(whole.Regions))].ID, whole.Regions[r.IntN(len(whole.Regions))].ID
			f.network = whole
			switch roundTrip, down := time.Duration(1+r.IntN(300))*ms, r.IntN(2) == 0; r.IntN(7) {
			case 0:
				f.network = without(whole, a)
			case 1:
				f.edit(a, "", func(l *Link) { l.Price = float64(r.IntN(3)) / 10 })
			case 2:
				f.editBoth(a, b, func(l *Link) { l.RoundTrip, l.Stated = roundTrip, true })
			case 3:
				f.editBoth(a, b, func(l *Link) { l.Down = down })
			case 4:
				f.editBoth(a, b, func(l *Link) { l.Mbps = 10 })
			case 5:
				whole.Regions[r.IntN(len(whole.Regions))].Leaf = down
			default:
				f.streams = randomStreams(r, whole, r.IntN(5))
			}
			f.run(time.Duration(1+r.IntN(40)) * time.Second)
			if fault := f.fault(); fault != "" {
				t.Fatalf("seed %d: %s", seed, fault)
			}
		}
	}
}

func (f *fleet) fault() string {
	n, index := f.network, indexOf(f.network.ids())
	streams := slices.Clone(f.streams)
	for _, r := range n.Regions {
		streams = append(streams, Stream{Path: "new", Source: r.ID})
	}
	for _, s := range streams {
		s.Audience = n.ids()
		source, present := index[s.Source]
		hops, delays := f.plan.Hops(s), make(map[string]time.Duration)
		if present && len(hops) != len(n.Regions)-1 {
			return fmt.Sprintf("%s has the links %v", s.Path, hops)
		}
		for _, h := range hops {
			from, to := index[h.From], index[h.To]
			delays[h.To] = delays[h.From] + n.Links[from][to].RoundTrip/2
			late, dialled := delays[h.To]-n.Links[source][to].RoundTrip/2, f.plan.Dials(h.From, h.To) != f.plan.Dials(h.To, h.From)
			if late > n.Budget || late != h.Late || !dialled || from != source && n.Regions[from].Leaf {
				return fmt.Sprintf("%s: %+v is %v late, dialled by one end: %t, from %+v", s.Path, h, late, dialled, n.Regions[from])
			}
		}
	}
	return ""
}

func TestListsOfPeersAreBounded(t *testing.T) {
	f := newFleet(t, NoBudget)
	const streams, pathSize = 600, 1024
	for i := range streams - 1 {
		f.streams = append(f.streams, Stream{Path: fmt.Sprintf("%0*d", pathSize, i), Source: "home", Mbps: 1, Audience: []string{"a", "b"}})
	}
	f.step()
	f.want("for the heaviest stream", viaHub)
	b := f.planner.Bill(f.plan, f.streams)
	if want := roomForNew / pathSize; b.OwnTrees != want || b.TooLight != streams-want {
		t.Errorf("%d own trees and %d streams too light, want %d and %d", b.OwnTrees, b.TooLight, want, streams-want)
	}
	if got := f.tree(f.streams[streams-1]); !strings.HasPrefix(got, "home>a") {
		t.Errorf("the lightest stream has the tree %q", got)
	}
	if roomForOld/leastPathSize+MaxRegions > treelist.MaxBranches {
		t.Error("a plan can have more branches than a relay accepts")
	}
}

// BenchmarkPlan makes the first plan for 100 regions and 10,000 streams, each with a random source and audience. It reports the
// cost after that plan and after five further ones, as shares of the cost without a plan.
func BenchmarkPlan(b *testing.B) {
	for name, budget := range map[string]time.Duration{"unbounded": NoBudget, "25ms": 25 * ms} {
		b.Run(name, func(b *testing.B) {
			r := rand.New(rand.NewPCG(1, 0))
			n := randomNetwork(r, 100, budget)
			streams, now := randomStreams(r, n, 10_000), time.Unix(1e9, 0)
			var planner Planner
			var plan *Plan
			for b.Loop() {
				planner = Planner{}
				plan = planner.Next(now, nil, n, streams)
			}
			first := planner.Bill(plan, streams)
			for range 5 {
				now = now.Add(2 * time.Second)
				plan = planner.Next(now, plan, n, streams)
			}
			saved, err := json.Marshal(plan)
			if err != nil {
				b.Fatal(err)
			}
			b.ReportMetric(first.Planned/first.FromHome, "first-cost")
			b.ReportMetric(planner.Bill(plan, streams).Planned/first.FromHome, "later-cost")
			b.ReportMetric(float64(len(saved))/1e6, "MB")
		})
	}
}

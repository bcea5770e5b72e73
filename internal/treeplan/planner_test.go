package treeplan

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

const ms = time.Millisecond

// fleet runs a planner as the control API does, every two seconds.
type fleet struct {
	*testing.T
	network Network
	streams []Stream
	planner Planner
	plan    *Plan
	now     time.Time
	issued  int
}

// newFleet returns the regions home, hub, spare, a, b and c, each 20 ms from the others. A gigabyte costs 1 from the hub,
// 2 from spare, and 9 from the rest. The stream "cam" is watched in a, b and c.
func newFleet(t *testing.T, budget time.Duration) *fleet {
	regions := []Region{{ID: "home", Source: true}, {ID: "hub"}, {ID: "spare"}, {ID: "a"}, {ID: "b"}, {ID: "c"}}
	f := &fleet{T: t, network: NewNetwork(regions, "home", budget), now: time.Unix(1e9, 0)}
	for from, row := range f.network.Links {
		for to := range row {
			if to != from {
				row[to] = Link{Price: []float64{9, 1, 2, 9, 9, 9}[from], RoundTrip: 20 * ms}
			}
		}
	}
	f.streams = []Stream{{Path: "cam", Source: "home", Mbps: 5, Audience: []string{"a", "b", "c"}}}
	return f
}

const (
	viaHub   = "home>hub hub>a hub>b hub>c"
	viaSpare = "home>spare spare>a spare>b spare>c"
	direct   = "home>a home>b home>c"
)

func (f *fleet) run(d time.Duration) {
	f.Helper()
	for end := f.now.Add(d); f.now.Before(end); f.now = f.now.Add(2 * time.Second) {
		next := f.planner.Next(f.now, f.plan, f.network, f.streams)
		if next != f.plan {
			f.issued++
		}
		f.plan = next
		if err := next.Check(); err != nil {
			f.Fatal(err)
		}
	}
}

func (f *fleet) step() { f.Helper(); f.run(time.Second) }

func (f *fleet) tree(s Stream) string {
	var links []string
	for _, h := range f.plan.Hops(s) {
		links = append(links, h.From+">"+h.To)
	}
	slices.Sort(links)
	return strings.Join(links, " ")
}

func (f *fleet) want(when, tree string) {
	f.Helper()
	if got := f.tree(f.streams[0]); got != tree {
		f.Fatalf("%s: the tree is %q, want %q", when, got, tree)
	}
}

// moves counts the changes of the first stream's tree over some time. before is called ahead of each round.
func (f *fleet) moves(d time.Duration, before func(elapsed time.Duration)) (count int) {
	f.Helper()
	for began := f.now; f.now.Sub(began) < d; {
		was, _ := f.plan.Tree("cam", "home")
		before(f.now.Sub(began))
		f.step()
		if is, _ := f.plan.Tree("cam", "home"); !slices.Equal(was, is) {
			count++
		}
	}
	return count
}

// edit changes the links from a region to another, or with "" to all.
func (f *fleet) edit(from, to string, change func(*Link)) {
	index := indexOf(f.network.ids())
	for id, at := range index {
		if id != from && (to == "" || id == to) {
			change(&f.network.Links[index[from]][at])
		}
	}
}

func (f *fleet) editBoth(a, b string, change func(*Link)) {
	f.edit(a, b, change)
	f.edit(b, a, change)
}

func without(n Network, id string) Network {
	n, at := n.clone(), slices.Index(n.ids(), id)
	n.Regions, n.Links = slices.Delete(n.Regions, at, at+1), slices.Delete(n.Links, at, at+1)
	for i, row := range n.Links {
		n.Links[i] = slices.Delete(row, at, at+1)
	}
	return n
}

func TestAPlanStaysWhileNothingChanges(t *testing.T) {
	f := newFleet(t, 25*ms)
	f.step()
	f.want("at first", viaHub)
	f.run(linkLinger + tidyEvery)
	issued := f.issued
	f.run(time.Hour)
	if f.issued != issued || !f.plan.Settled {
		t.Errorf("%d further plans, settled %t; want none, and settled", f.issued-issued, f.plan.Settled)
	}
	if want := []Dial{{"a", "home"}, {"a", "hub"}, {"b", "home"}, {"b", "hub"}, {"c", "home"}, {"c", "hub"}, {"hub", "home"}, {"spare", "home"}}; !slices.Equal(f.plan.Links, want) {
		t.Errorf("links %v, want %v", f.plan.Links, want)
	}
}

func TestSmallSavingsMoveNothing(t *testing.T) {
	f := newFleet(t, NoBudget)
	f.step()
	f.edit("spare", "", func(l *Link) { l.Price = 0.95 }) // 11.85 in place of 12
	f.run(time.Hour)
	f.want("for a saving of 1.25 %", viaHub)
	f.edit("spare", "", func(l *Link) { l.Price = 0.9 })
	f.step()
	f.want("for a saving of 2.5 %", viaSpare)
}

func TestALightStreamWaitsForAWorthwhilePlan(t *testing.T) {
	f := newFleet(t, NoBudget)
	f.step()
	light := Stream{Path: "light", Source: "home", Mbps: 0.01, Audience: []string{"a", "b", "c"}}
	f.streams = append(f.streams, light)
	f.run(time.Minute)
	if got := f.tree(light); got != direct {
		t.Errorf("a stream that would save 0.25 %% of the bill has the tree %q", got)
	}
	f.streams[1].Mbps = 0.1
	f.step()
	if got := f.tree(light); got != viaHub {
		t.Errorf("a stream that would save 2.4 %% of the bill has the tree %q", got)
	}
}

func TestALostRelayIsReplacedAtOnceAndReturnsLater(t *testing.T) {
	f := newFleet(t, 25*ms)
	f.step()
	whole := f.network
	f.network = without(whole, "hub")
	f.step()
	f.want("without the hub", viaSpare)
	f.network = whole
	f.run(shortestHoldDown)
	f.want("while the hub is on probation", viaSpare)
	if got := f.planner.Bill(f.plan, f.streams).OnProbation; !slices.Equal(got, []string{"hub"}) {
		t.Errorf("on probation: %v, want the hub", got)
	}
	f.step()
	f.want("after that", viaHub)
	if !f.plan.Dials("a", "spare") {
		t.Error("the link from spare closes before every relay has left it")
	}
	f.run(linkLinger + tidyEvery)
	if f.plan.Dials("a", "spare") {
		t.Error("the link from spare stays although no tree uses it")
	}
}

func TestACordonedRelayPassesNothingOn(t *testing.T) {
	f := newFleet(t, NoBudget)
	f.step()
	f.network.Regions[1].Leaf = true
	f.step()
	f.want("with the hub as a leaf", viaSpare)
}

func TestALinkThatIsDownIsAvoidedButDialled(t *testing.T) {
	f := newFleet(t, NoBudget)
	f.step()
	f.editBoth("hub", "a", func(l *Link) { l.Down = true })
	f.run(linkTimeout)
	f.want("while the link may still connect", viaHub)
	f.run(20 * time.Minute)
	f.want("while it is down", "home>hub hub>b hub>c hub>spare spare>a")
	if b := f.planner.Bill(f.plan, f.streams); !f.plan.Dials("a", "hub") || !slices.Equal(b.Avoided, [][2]string{{"hub", "a"}}) {
		t.Errorf("links %v, avoided %v; want the one between a and hub in both", f.plan.Links, b.Avoided)
	}
	f.editBoth("hub", "a", func(l *Link) { l.Down = false })
	f.run(shortestHoldDown + 2*time.Second)
	f.want("once it has worked for a while", viaHub)
}

func TestNothingOscillates(t *testing.T) {
	testtool.Slow(t)
	odd := func(elapsed, period time.Duration) bool { return elapsed/period%2 == 1 }
	for name, tc := range map[string]struct {
		change func(f *fleet, whole Network, elapsed time.Duration)
		most   int // moves in an hour
	}{
		"viewers come and go": {func(f *fleet, _ Network, elapsed time.Duration) {
			f.streams[0].Audience = []string{"a", "b", "c"}
			if odd(elapsed, 10*time.Second) {
				f.streams[0].Audience = []string{"a"}
			}
		}, 8},
		"a publisher comes and goes": {func(f *fleet, _ Network, elapsed time.Duration) {
			f.streams[0].Source = map[bool]string{false: "home", true: ""}[odd(elapsed, 20*time.Second)]
		}, 0},
		"a round trip is noisy at the budget": {func(f *fleet, _ Network, elapsed time.Duration) {
			f.editBoth("hub", "a", func(l *Link) { l.RoundTrip = 20*ms + elapsed/time.Second%7*300*time.Microsecond })
		}, 0},
		"a link has a queue every other minute": {func(f *fleet, _ Network, elapsed time.Duration) {
			f.editBoth("hub", "a", func(l *Link) {
				l.RoundTrip = map[bool]time.Duration{false: 20 * ms, true: 90 * ms}[odd(elapsed, time.Minute)]
			})
		}, 0},
		"a bitrate varies at a capacity": {func(f *fleet, _ Network, elapsed time.Duration) {
			f.editBoth("home", "hub", func(l *Link) { l.Mbps = 5 })
			f.streams[0].Mbps = 5 + 0.4*math.Sin(elapsed.Seconds())
		}, 1},
		"the hub crashes every other minute": {func(f *fleet, whole Network, elapsed time.Duration) {
			f.network = whole.clone()
			f.network.Regions[1].Leaf = odd(elapsed, time.Minute)
		}, 3},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFleet(t, 10*ms)
			f.step()
			whole := f.network.clone()
			if moves := f.moves(time.Hour, func(elapsed time.Duration) { tc.change(f, whole, elapsed) }); moves > tc.most {
				t.Errorf("the stream moved %d times in an hour, want at most %d", moves, tc.most)
			}
		})
	}
}

func TestALongerPathEndsATree(t *testing.T) {
	f := newFleet(t, 10*ms)
	f.step()
	f.editBoth("home", "hub", func(l *Link) { l.RoundTrip = 30 * ms })
	f.run(2*roundTripWindow + 2*time.Second)
	f.want("when the hub is 5 ms too far", viaSpare)
}

func TestUnknownRoundTripsBarLinksOnlyUnderABudget(t *testing.T) {
	for budget, want := range map[time.Duration]string{NoBudget: viaHub, time.Hour: viaSpare} {
		f := newFleet(t, budget)
		f.editBoth("home", "hub", func(l *Link) { l.RoundTrip = 0 })
		f.step()
		f.want(fmt.Sprint("with the budget ", budget), want)
		if got := f.plan.Unmeasured(); got != 1 {
			t.Errorf("%d unmeasured pairs, want 1", got)
		}
	}
}

func TestCapacities(t *testing.T) {
	f := newFleet(t, 10*ms)
	f.streams = nil
	for i := range 5 {
		f.streams = append(f.streams, Stream{Path: fmt.Sprint("cam", i), Source: "home", Mbps: 10, Audience: []string{"a", "b", "c"}})
	}
	f.editBoth("home", "hub", func(l *Link) { l.Mbps = 25 })
	f.step()
	trees := make(map[string]int)
	for _, s := range f.streams {
		trees[f.tree(s)]++
	}
	if b := f.planner.Bill(f.plan, f.streams); trees[viaHub] != 2 || trees[viaSpare] != 3 || b.Overloaded != nil {
		t.Errorf("trees %v, overloaded %v; want two streams through the hub and three through spare", trees, b.Overloaded)
	}
	f.edit("home", "", func(l *Link) { l.Mbps = 5 })
	f.step()
	if b := f.planner.Bill(f.plan, f.streams); b.Overloaded == nil {
		t.Error("no link is reported as overloaded, although no stream fits any")
	}
}

func TestAnotherPlannerContinuesASavedPlan(t *testing.T) {
	f := newFleet(t, 10*ms)
	f.run(10 * time.Minute)
	saved, err := json.Marshal(f.plan)
	if err != nil {
		t.Fatal(err)
	}
	f.plan, f.planner, f.issued = nil, Planner{}, 0
	if err := json.Unmarshal(saved, &f.plan); err != nil {
		t.Fatal(err)
	}
	for _, r := range f.network.Regions { // it has measured nothing yet
		f.edit(r.ID, "", func(l *Link) { l.RoundTrip = 0 })
	}
	f.run(time.Hour)
	f.want("after a restart", viaHub)
	if f.issued != 0 {
		t.Errorf("%d new plans, want none", f.issued)
	}
}

func TestTheTreeOfAnEndedStreamExpires(t *testing.T) {
	f := newFleet(t, NoBudget)
	f.step()
	f.streams = nil
	f.run(treeLinger + linkLinger + 2*tidyEvery)
	if len(f.plan.Streams) != 0 || f.plan.Dials("a", "hub") {
		t.Errorf("%d trees and the links %v remain", len(f.plan.Streams), f.plan.Links)
	}
}

func TestRelaysOfTheFileNeverDialJoinedOnes(t *testing.T) {
	f := newFleet(t, NoBudget)
	f.network.Regions[1].Joined, f.network.Regions[3].Joined = true, true
	f.step()
	if !f.plan.Dials("a", "hub") || !f.plan.Dials("hub", "b") || f.plan.Dials("b", "hub") {
		t.Errorf("links %v; want a to dial the hub, and the hub to dial b", f.plan.Links)
	}
}

func TestBill(t *testing.T) {
	f := newFleet(t, 0)
	f.streams = append(f.streams, Stream{Path: "near", Source: "a", Mbps: 5, Audience: []string{"a", "b"}}, Stream{Path: "local", Source: "home", Mbps: 5, Audience: []string{"home"}})
	f.step()
	b := f.planner.Bill(f.plan, f.streams)
	const gigabytes = 2.25
	if want := [...]float64{(27 + 9) * gigabytes, (12 + 9) * gigabytes, (27 + 18) * gigabytes, 2}; [...]float64{b.Planned, b.Cheapest, b.FromHome, float64(b.Streams)} != want {
		t.Errorf("bill %+v; want planned, cheapest, from home and streams to be %v", b, want)
	}
}

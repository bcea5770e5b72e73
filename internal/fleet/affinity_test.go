package fleet

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/selection"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// crowd is a region with affinity, whose viewers take the first edge that they are offered.
type crowd struct {
	*State
	t        *testing.T
	load     map[string]float64
	sessions map[string]int
	beats    uint64
}

func newCrowd(t *testing.T, rule Selection, edges int, idle func() float64) *crowd {
	c := &crowd{t: t, load: make(map[string]float64), sessions: make(map[string]int)}
	var list []string
	for i := range edges {
		c.load[fmt.Sprint("e", i)] = idle()
		list = append(list, fmt.Sprintf(`{"id": "e%d", "url": "https://e%[1]d.example/", "metro": "nyc"}`, i))
	}
	f, err := Parse(fmt.Appendf(nil, `{"home": "a", "affinity": true, "selection": %q, "metros": {"nyc": {"lat": 41, "lon": -74}},
		"regions": [{"id": "a", "origin": {"id": "o", "url": "https://o.example/"}, "edges": [%s]}]}`, rule, strings.Join(list, ",")))
	if err != nil {
		t.Fatal(err)
	}
	c.State = NewState(begin, f)
	c.beat()
	return c
}

func (c *crowd) beat() {
	c.beats++
	for id, load := range c.load {
		if _, err := c.Beat(begin, heartbeat.Beat{Node: id, Seq: c.beats, RelayOK: true, CPU: &load, Sessions: c.sessions[id]}); err != nil {
			c.t.Fatal(err)
		}
	}
}

func (c *crowd) arrive(stream string, load float64) []selection.Relay {
	offer := c.OfferStream(begin, selection.Viewer{Metro: "nyc"}, stream)
	c.Seated(begin, offer)
	c.load[offer.Relays[0].ID] += load
	c.sessions[offer.Relays[0].ID]++
	return offer.Relays
}

func TestAffinityKeepsRoomsTogether(t *testing.T) {
	for seed := range uint64(100) {
		random := rand.New(rand.NewPCG(seed, 0))
		c := newCrowd(t, []Selection{Regions, Measured}[seed%2], 4, func() float64 { return 0.05 * random.Float64() })
		copies, perBeat := make(map[string]bool), 1+random.IntN(200)
		for i, viewer := range random.Perm(50 * 4) {
			stream := fmt.Sprint(seed, "/", viewer/4, "/")
			if copies[stream+c.arrive(stream, 0.001)[0].ID] = true; i%perBeat == 0 {
				c.beat()
			}
		}
		if len(copies) > 65 {
			t.Errorf("seed %d: %d copies of 50 streams", seed, len(copies))
		}
	}
}

func TestMemoryDoesNotRankEdges(t *testing.T) {
	firstOffers := func(memory ...float64) (edges []string) {
		c := newCrowd(t, Regions, len(memory), func() float64 { return 0 })
		for i, used := range memory {
			beat := heartbeat.Beat{Node: fmt.Sprint("e", i), RelayOK: true, Mem: &used, Admission: &heartbeat.Admission{Enabled: true}}
			if _, err := c.Beat(begin, beat); err != nil {
				t.Fatal(err)
			}
		}
		for viewer := range 200 {
			edges = append(edges, c.arrive(fmt.Sprint("stream", viewer%50), 0)[0].ID)
		}
		return edges
	}
	want := firstOffers(0, 0, 0, 0)
	for _, memory := range [][]float64{{0.87, 0.87, 0.87, 0.87}, {0.23, 0.23, 0.51, 0.51}} {
		if got := firstOffers(memory...); !slices.Equal(got, want) {
			t.Errorf("with the memory usage %v viewers go to\n%v, want\n%v", memory, got, want)
		}
	}
}

// A rush on one stream fills a region to 70 % in as few as three heartbeats.
func TestAffinitySpillsOver(t *testing.T) {
	testtool.Slow(t)
	for seed := range uint64(60) {
		random := rand.New(rand.NewPCG(seed, 0))
		edges, each := 2+random.IntN(6), []float64{0.0005, 0.002, 0.005}[seed%3]
		c := newCrowd(t, []Selection{Regions, Measured}[seed%2], edges, func() float64 { return 0.02 })
		viewers := int(0.68 * float64(edges) / each)
		perBeat := viewers / (3 + random.IntN(20))
		for i := range viewers {
			if c.arrive("final", each); (i+1)%perBeat == 0 {
				c.beat()
			}
		}
		if slices.Max(slices.Collect(maps.Values(c.load))) > 0.85 {
			t.Errorf("seed %d: loads %.2f", seed, slices.Sorted(maps.Values(c.load)))
		}
	}
}

// Idle edges do not show how heavy a stream is, and a heartbeat does not show those who have just come.
func TestAffinityInARushOnIdleEdges(t *testing.T) {
	for _, perBeat := range []int{10, 30, 60, 100, 1000} {
		c, reported := newCrowd(t, Regions, 4, func() float64 { return 0 }), make(map[string]int)
		for i := range 260 {
			if c.arrive("final", 0); (i+1)%perBeat != 0 {
				continue
			}
			for id, count := range c.sessions {
				_, _ = c.Beat(begin, heartbeat.Beat{Node: id, RelayOK: true, Sessions: count, SendMbps: float64(reported[id]+count) / 2, MaxSendMbps: 100})
				reported[id] = count
			}
		}
		if slices.Max(slices.Collect(maps.Values(c.sessions))) > 85 {
			t.Errorf("%d viewers of 1 %% for each heartbeat: %v", perBeat, c.sessions)
		}
	}
}

// The viewers of a lost edge meet the new ones at their second edge, and other streams stay where they are.
func TestAffinityAfterALoss(t *testing.T) {
	idle := func() float64 { return 0 }
	whole, reduced := newCrowd(t, Regions, 4, idle), newCrowd(t, Regions, 4, idle)
	if err := reduced.Cordon(begin, "e1", true); err != nil {
		t.Fatal(err)
	}
	for i := range 50 {
		before := slices.DeleteFunc(whole.arrive(fmt.Sprint(i), 0), func(r selection.Relay) bool { return r.ID == "e1" })
		if after := reduced.arrive(fmt.Sprint(i), 0); after[0] != before[0] {
			t.Errorf("stream %d: %v, then %v", i, before, after)
		}
	}
}

func TestViewersWhoRenewTogetherGetDifferentEdges(t *testing.T) {
	c := newCrowd(t, Regions, 4, func() float64 { return 0.01 })
	c.file.Affinity = false
	forNewcomers, listed := c.Offer(begin).Relays, make(map[string]int)
	for range 100 {
		for _, r := range c.OfferAgain(begin, selection.Viewer{}, "st_a", nil).Relays {
			listed[r.ID]++
		}
	}
	if want := "map[e0:50 e1:50 e2:50 e3:50]"; fmt.Sprint(listed) != want {
		t.Errorf("listed are %v, want %s", listed, want)
	}
	if got := c.Offer(begin).Relays; !slices.Equal(got, forNewcomers) {
		t.Errorf("a new viewer gets %v after the renewals, and got %v before", got, forNewcomers)
	}
}

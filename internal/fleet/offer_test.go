package fleet

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/selection"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// Of a thousand viewers who come between two beats, no edge of ten gets twice its share.
func TestNobodyHerds(t *testing.T) {
	testtool.Slow(t)
	for seed := range uint64(50) {
		random := rand.New(rand.NewPCG(seed, 0))
		f := &File{Home: "a", Heartbeat: DefaultHeartbeat, DownAfter: DefaultDownAfter, PerRegion: 1, Regions: []Region{{ID: "a", Origin: Node{ID: "o"}}}}
		for i := range 10 {
			f.Regions[0].Edges = append(f.Regions[0].Edges, Node{ID: fmt.Sprintf("e%d", i)})
		}
		s := NewState(begin, f)
		for _, n := range f.Regions[0].Edges {
			cpu := random.Float64() * 0.85
			b := heartbeat.Beat{Node: n.ID, Seq: 1, RelayOK: true, CPU: &cpu}
			if _, err := s.Beat(begin, b); err != nil {
				t.Fatal(err)
			}
		}
		picks := make(map[string]int)
		for range 1000 {
			offer := s.Offer(begin)
			s.Seated(begin, offer)
			picks[offer.Relays[0].ID]++
		}
		for id, n := range picks {
			if n >= 200 {
				t.Errorf("seed %d: %d of 1,000 viewers were sent to %s", seed, n, id)
			}
		}
	}
}

func TestOfferTo(t *testing.T) {
	s := newSim(t, load(t, "full.json"), func(time.Time, Alert) {})
	for _, id := range s.ids() {
		s.start(id)
	}
	nyc := selection.Viewer{Metro: s.state.Metro(selection.Place{Lat: 42.4, Lon: -71.1})}
	if nyc.Metro != "nyc" {
		t.Fatalf("Boston is near %q", nyc.Metro)
	}
	if got := s.state.OfferTo(s.now, nyc).In("tn_x")[0]; got != (selection.Relay{URL: "https://a1.example/tn_x", Region: "a", ID: "a-edge1"}) &&
		got != (selection.Relay{URL: "https://a2.example/tn_x", Region: "a", ID: "a-edge2"}) {
		t.Errorf("first of the offer is %+v", got)
	}
	if near, unknown := s.state.OfferTo(s.now, nyc), s.state.OfferTo(s.now, selection.Viewer{}); near.Ahead != 3 || len(near.Relays) != 4 || unknown.Ahead != 3 || len(unknown.Relays) != 4 {
		t.Errorf("%d of %d are to be connected to ahead, and %d of %d by who is nowhere, want 3 of 4", near.Ahead, len(near.Relays), unknown.Ahead, len(unknown.Relays))
	}
	// a delivery counts when the agent's beat tells of the session
	for i := range selection.MeasuredFrom {
		id := fmt.Sprint(i)
		s.state.Report(s.now, nyc, "b-edge2", id, time.Millisecond)
		s.agents["b-edge2"].beat.Live = &heartbeat.Live{Base: uint64(i), Added: []string{id}}
		s.beat(s.agents["b-edge2"])
	}
	if got := s.state.OfferTo(s.now, nyc).Relays[0].ID; got != "b-edge2" {
		t.Errorf("first of the offer is %s, want the one that is measured", got)
	}
}

// The API dials edges only where their measured speed decides, and never under "regions".
func TestChecksOnlyWhenMeasured(t *testing.T) {
	for _, tc := range []struct {
		file string
		want int
	}{{"two.json", 0}, {"full.json", 2}} {
		s := newSim(t, load(t, tc.file), func(time.Time, Alert) {})
		for _, id := range s.ids() {
			s.start(id)
		}
		s.state.OfferTo(s.now, selection.Viewer{})
		s.state.OfferTo(s.now, selection.Viewer{Metro: "nyc"})
		if got := s.state.Checks(s.now); len(got) < tc.want || tc.want == 0 && len(got) != 0 {
			t.Errorf("%s: %d checks, want %d", tc.file, len(got), tc.want)
		}
	}
}

// viewer_relays is what a viewer who came now would be offered: also when the checks from
// outside have taken an edge out.
func TestOverviewShowsWhatIsOffered(t *testing.T) {
	s := newSim(t, load(t, "full.json"), func(time.Time, Alert) {})
	for _, id := range s.ids() {
		s.start(id)
	}
	s.state.OfferTo(s.now, selection.Viewer{})
	for range selection.MaxFailures {
		s.run(selection.CheckEvery)
		for _, c := range s.state.Checks(s.now) {
			s.state.Checked(c.ID, c.ID != "a-edge1")
		}
	}
	offered, shown := s.state.OfferTo(s.now, selection.Viewer{}).Relays, s.state.Overview(s.now).ViewerRelays
	if diff := cmp.Diff(offered, shown); diff != "" || slices.ContainsFunc(offered, func(r selection.Relay) bool { return r.ID == "a-edge1" }) {
		t.Errorf("offered %v (-offered +shown):\n%s", offered, diff)
	}
}

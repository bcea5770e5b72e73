package fleet

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/moqmesh/moqmesh/control/heartbeat"
)

func dialled(list []Peer, _ bool) (ids []string) {
	for _, p := range list {
		ids = append(ids, p.ID)
	}
	return ids
}

func TestCordonsRemoveNoLink(t *testing.T) {
	files := []*File{load(t, "two.json"), load(t, "five.json"), load(t, "near.json"), load(t, "no-spares.json")}
	rapid.Check(t, func(t *rapid.T) {
		s := NewState(begin, rapid.SampledFrom(files).Draw(t, "file"))
		links := func() map[string][]string {
			all := make(map[string][]string)
			for id, n := range s.nodes {
				all[id] = dialled(s.Mesh(n.URL))
			}
			return all
		}
		for _, i := range rapid.SliceOfN(rapid.IntRange(0, len(s.origins)-1), 1, 5).Draw(t, "origins") {
			before := links()
			if err := s.Cordon(begin, s.origins[i].ID, true); err != nil {
				t.Fatal(err)
			}
			for id, now := range links() {
				lost := slices.ContainsFunc(before[id], func(to string) bool { return !slices.Contains(now, to) })
				if lost || len(slices.Compact(slices.Sorted(slices.Values(now)))) != len(now) {
					t.Fatalf("after the cordon of %s, %s dials %v in place of %v", s.origins[i].ID, id, now, before[id])
				}
			}
		}
	})
}

// The link that stood in for a cordoned origin is the only one that works when the cordon is lifted.
func TestTheLastWorkingLinkStays(t *testing.T) {
	s := NewState(begin, load(t, "three.json"))
	edge := s.nodes["west1"]
	for seq, tc := range []struct {
		homeUp bool
		want   []string
	}{{false, []string{"west", "east", "south"}}, {true, []string{"west", "east"}}} {
		links := []heartbeat.PeerLink{{URL: s.nodes["south"].URL, Up: true}, {URL: s.home.URL, Up: tc.homeUp}}
		if _, err := s.Beat(begin, heartbeat.Beat{Node: edge.ID, Seq: uint64(seq + 1), RelayOK: true, Links: links}); err != nil {
			t.Fatal(err)
		}
		if got := dialled(s.Mesh(edge.URL)); !slices.Equal(got, tc.want) {
			t.Errorf("with the link to home up=%v the edge dials %v, want %v", tc.homeUp, got, tc.want)
		}
	}
}

func TestACordonedOriginTakesPublishersIfNoOtherWorks(t *testing.T) {
	s := newSim(t, load(t, "two.json"), func(time.Time, Alert) {})
	s.start("west-origin")
	s.cordon("west-origin", true)
	s.run(2 * StartGrace)
	if got := s.state.Origins(); len(got) != 1 || got[0].ID != "west-origin" {
		t.Errorf("publishers get %v, want the origin that works", got)
	}
}

package fleet

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/control/heartbeat"
)

// TestLinks: a link is shown as both ends report it, until one of them is lost.
func TestLinks(t *testing.T) {
	f, err := Parse([]byte(`{"home":"east","regions":[{"id":"east","origin":{"id":"o","url":"https://o.example/"},"edges":[{"id":"e","url":"https://e.example/"}]}]}`))
	if err != nil {
		t.Fatal(err)
	}
	ptr := func(v float64) *float64 { return &v }
	s := NewState(begin, f)
	beat := func(at time.Time, node string, seq uint64, links ...heartbeat.PeerLink) {
		t.Helper()
		if _, err := s.Beat(at, heartbeat.Beat{Node: node, Seq: seq, Instance: "1", RelayOK: true, Links: links}); err != nil {
			t.Fatal(err)
		}
	}
	want := func(at time.Time, l Link) {
		t.Helper()
		l.From, l.To, l.Cost = "e", "o", DefaultCost
		if diff := cmp.Diff([]Link{l}, s.Overview(at).Links); diff != "" {
			t.Errorf("links (-want +got):\n%s", diff)
		}
	}
	want(begin, Link{})
	beat(begin, "e", 1, heartbeat.PeerLink{URL: "https://O.example:443", Up: true, RTTms: 5, Mbps: ptr(8), Loss: ptr(0.5)})
	want(begin, Link{Up: new(true), RTTms: 5, Mbps: ptr(8), Loss: ptr(0.5)})
	beat(begin, "o", 1, heartbeat.PeerLink{URL: "https://e.example/", Inbound: true, Up: true, RTTms: 6, Mbps: ptr(9), Loss: ptr(0.01)}, heartbeat.PeerLink{URL: "10.0.0.1:99", Inbound: true})
	want(begin, Link{Up: new(true), RTTms: 5, Mbps: ptr(8), Loss: ptr(0.01)})
	beat(begin, "e", 2, heartbeat.PeerLink{URL: "http://o.example:443/"})
	beat(begin.Add(f.DownAfter), "o", 2)
	want(begin.Add(f.DownAfter), Link{})
}

package relay

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/relay/topology"
	"github.com/moqmesh/moqmesh/token"
)

// why returns what /routes says about a broadcast.
func (n *node) why(t *testing.T, name string) topology.Why {
	t.Helper()
	_, body := n.visit(t, "?format=json&why="+name, "")
	var d topology.Routes
	if err := json.Unmarshal([]byte(body), &d); err != nil {
		t.Fatalf("%s: %v", body, err)
	}
	return *d.Why
}

// TestOperatorSeesFailover: a broadcast is protected by a reload, and then loses the relay that serves it.
func TestOperatorSeesFailover(t *testing.T) {
	testtool.Slow(t)
	t.Parallel()
	origin := hub(t)
	middles := map[string]*node{}
	a, b := hub(t, dialling(origin)), hub(t, dialling(origin))
	middles[a.url("moqt", "/")], middles[b.url("moqt", "/")] = a, b
	edge := start(t, dialling(a, b))
	track := dial(t, origin.url("moqt", "/")).publish(t, "demo/cam", "video")
	view := dial(t, edge.url("moqt", "/")).view(t, "demo/cam", "video")
	write(t, track, 0, "first")
	expect(t, view, 0, "first")
	if got := edge.why(t, "demo/cam").Protection; got != "" {
		t.Errorf("protection %q before it was asked for", got)
	}

	pattern, err := token.ParsePattern("demo/*")
	if err != nil {
		t.Fatal(err)
	}
	next := *edge.cfg.Load()
	next.Cluster.Protect = []conf.PathPattern{{Pattern: pattern}}
	if err := edge.Reload(next); err != nil {
		t.Fatal(err)
	}
	const state = `moqmesh_relay_protected_broadcasts{state="no_other_route"}`
	var serving string
	eventually(t, "two routes", func() bool {
		why := edge.why(t, "demo/cam")
		serving = why.Candidates[0].Peer
		return why.Protection == "protected" && why.Candidates[1].State == "second"
	})

	middles[serving].drain()
	middles[serving].kill()
	eventually(t, "one route only", func() bool { return edge.metric(t, state) == "1" })
	write(t, track, 1, "second")
	expect(t, view, 1, "second")
	sequence := uint64(1)
	eventually(t, "the switch", func() bool {
		sequence++
		if err := track.WriteGroup(sequence, moq.Frame{Timestamp: sequence}); err != nil {
			t.Fatal(err)
		}
		return edge.why(t, "demo/cam").LastSwitch != nil
	})
	if got := edge.why(t, "demo/cam").LastSwitch; middles[got.From[len(got.From)-1].Node] == nil {
		t.Errorf("switch %+v, want one that names the relay that was left", got)
	}
	_, page := edge.visit(t, "?why=demo/cam", "text/html")
	for _, want := range []string{"One route only: no other route", "Switched at "} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %q:\n%s", want, page)
		}
	}
	eventually(t, "the metric and the log", func() bool {
		return edge.metric(t, "moqmesh_relay_route_switch_gap_seconds_count") != "0" && edge.log.Count("route switched") > 0
	})
}

// TestFleetProtectsBelowItsPaths: the control API names streams, whose broadcasts are at and below that path.
func TestFleetProtectsBelowItsPaths(t *testing.T) {
	t.Parallel()
	n := start(t)
	n.protection.follow([]string{"/tn_1/final/"})
	for path, want := range map[string]bool{"tn_1/final": true, "tn_1/final/cam": true, "tn_1/finale": false, "tn_1": false} {
		if got := n.why(t, path).Protection != ""; got != want {
			t.Errorf("%s is to be protected: %v, want %v", path, got, want)
		}
	}
}

// TestProbesOnEveryTransport: a link that is pulled over gets answers although the publisher is silent. Keep-alives
// would take minutes for as many.
func TestProbesOnEveryTransport(t *testing.T) {
	t.Parallel()
	origin := hub(t)
	dial(t, origin.url("moqt", "/")).publish(t, "demo/cam", "video")
	for _, scheme := range []string{"moqt", "https", "ws", "tcp"} {
		t.Run(scheme, func(t *testing.T) {
			t.Parallel()
			edge := start(t, dialling(), func(c *conf.Relay) {
				c.Cluster.Probes, c.Cluster.Connect = true, conf.Peers{{URL: origin.url(scheme, "/")}}
			})
			dial(t, edge.url("moqt", "/")).view(t, "demo/cam", "video")
			received := func() uint64 { return edge.cluster.Links()[0].Stats.PacketsReceived }
			before := received()
			eventually(t, "answers to probes", func() bool { return received() > before+30 })
		})
	}
}

// A broadcast that does not fit into its cheapest link shows what the other route costs.
func TestOperatorSeesWaste(t *testing.T) {
	testtool.Slow(t)
	t.Parallel()
	origin := hub(t)
	edge := start(t, dialling(origin, hub(t, dialling(origin))), func(c *conf.Relay) { c.Cluster.Connect[0].Capacity = 1000 })
	track := dial(t, origin.url("moqt", "/")).publish(t, "demo/cam", "video")
	view := dial(t, edge.url("moqt", "/")).view(t, "demo/cam", "video")
	write(t, track, 0, "first")
	expect(t, view, 0, "first")
	sequence := uint64(0)
	eventually(t, "the bill for the detour", func() bool {
		sequence++
		write(t, track, sequence, strings.Repeat("x", 1000))
		bill := edge.why(t, "demo/cam").Bill
		return bill != nil && *bill == topology.Bill{Paid: 7, Cheapest: 4}
	})
	for name, want := range map[string]string{"route_cost_paid": "7", "route_cost_cheapest": "4", "overpaid_broadcasts": "1"} {
		if got := edge.metric(t, "moqmesh_relay_"+name); got != want {
			t.Errorf("%s is %s, want %s", name, got, want)
		}
	}
	const note = "Pays 7, while the cheapest known route costs 4."
	if _, page := edge.visit(t, "", "text/html"); !strings.Contains(page, note) {
		t.Errorf("the page lacks %q", note)
	}
}

// A relay's price for a peer also holds on the session that the peer has dialled.
func TestPriceHoldsOnInboundSession(t *testing.T) {
	t.Parallel()
	edge := hub(t, dialling())
	origin := hub(t, dialling(edge))
	dial(t, origin.url("moqt", "/")).publish(t, "demo/cam", "video")
	next := *edge.cfg.Load()
	next.Cluster.Connect = conf.Peers{{URL: origin.url("moqt", "/?cost=50")}}
	if err := edge.Reload(next); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the price on both sessions", func() bool {
		routes := edge.why(t, "demo/cam").Candidates
		return len(routes) == 2 && routes[0].Price == 50 && routes[1].Price == 50
	})
}

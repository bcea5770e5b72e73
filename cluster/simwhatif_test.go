package cluster_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/cluster/internal/simmesh"
	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/internal/cli/whatif"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// nineRelays returns a fleet of three regions, each with an origin of its name and two edges.
func nineRelays(t *testing.T, settings string) *fleet.File {
	t.Helper()
	var listed []string
	for _, r := range regions {
		listed = append(listed, fmt.Sprintf(`{"id": %[1]q, "origin": {"id": %[1]q, "url": "https://%[1]s/"},
			"edges": [{"id": "%[1]s1", "url": "https://%[1]s1/"}, {"id": "%[1]s2", "url": "https://%[1]s2/"}]}`, r))
	}
	file, err := fleet.Parse([]byte(`{"home": "east", ` + settings + `, "regions": [` + strings.Join(listed, ",") + `]}`))
	if err != nil {
		t.Fatal(err)
	}
	return file
}

// linksOf returns the links that the control API hands out, by names such as "west-east".
func linksOf(file *fleet.File) (names []string, entries map[string]peers.Entry) {
	state, entries := fleet.NewState(time.Now(), file), make(map[string]peers.Entry)
	for _, r := range file.Regions {
		for _, n := range append([]fleet.Node{r.Origin}, r.Edges...) {
			list, _ := state.Mesh(n.URL)
			for _, p := range list {
				names = append(names, n.ID+"-"+p.ID)
				entries[n.ID+"-"+p.ID] = peers.Entry{Cost: peers.Fixed(p.Cost), Egress: peers.Fixed(p.Egress), Upstream: p.Upstream, Capacity: p.Capacity}
			}
		}
	}
	return names, entries
}

// TestWhatIfNamesRealRoutes: nine real relays take the routes that the what-if names, before and after each change, and
// the broadcast flows over the links that it names and no others.
func TestWhatIfNamesRealRoutes(t *testing.T) {
	testtool.Slow(t)
	const priced, plain, bare = `"link_costs": ` + allPairs, `"link_costs": {}`, `"spare_links": false`
	const near = `"near_origins": true, `
	lose := func(ids ...string) whatif.Trouble { return whatif.Trouble{Lost: ids} }
	cut := func(a, b string) whatif.Trouble { return whatif.Trouble{Cut: [][2]string{{a, b}}} }
	for name, c := range map[string]struct {
		settings, changed string
		then              whatif.Trouble
	}{
		"home is lost":             {settings: priced, then: lose("east")},
		"home is lost, no prices":  {settings: plain, then: lose("east")},
		"a transit origin is lost": {settings: priced, then: lose("west")},
		"an edge is lost":          {settings: priced, then: lose("south1")},
		"two origins are lost":     {settings: priced, then: lose("east", "west")},
		"no spare links":           {settings: bare, then: lose("west")},
		"a priced link is cut":     {settings: priced, then: cut("west", "east")},
		"a spare link takes over":  {settings: plain, then: cut("south", "east")},
		"an edge's link is cut":    {settings: priced, then: cut("south2", "south")},
		"a link gets dearer":       {settings: priced, changed: `"link_costs": {"east": {"south": 50, "west": 10}, "west": {"south": 70}}`},
		"a near origin is lost":    {settings: near + priced, then: lose("south")},
		"near, and home is lost":   {settings: near + plain, then: lose("east")},
		// Afresh, south would pull from east, for 13 in place of 17. But it has the copy of west for 6.
		"a link gets cheaper": {settings: priced, changed: `"link_costs": {"east": {"south": 12, "west": 10}, "west": {"south": 5}}`},
		"the publisher is cheaper than a link": {
			settings: `"link_costs": {"east": {"west": 4194300, "south": 4194310}}`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T) {
				q := whatif.Question{File: nineRelays(t, c.settings), Then: c.then}
				if c.changed != "" {
					q.Changed = nineRelays(t, c.changed)
				}
				tryWhatIf(t, q)
			})
		})
	}
}

func tryWhatIf(t *testing.T, q whatif.Question) {
	names, entries := linksOf(q.File)
	m := simmesh.Prepare(t, latency, names...)
	for name, e := range entries {
		m.Link(name).Configure(e)
	}
	m.Start()
	q.Publishers = map[string]float64{"south": 1} // without near origins it has no effect
	var origins []string
	for _, o := range fleet.NewState(time.Now(), q.File).OriginsNear("south").All {
		origins = append(origins, o.ID)
	}
	publisher := m.Publish(origins[0], cam)
	publisher.Spread(origins...)

	q.Load, q.HopIDs = whatif.EvenLoad(q.File, 1, 5, 1), map[string]uint64{whatif.Publishers: publisher.ID()}
	q.Load.Streams[0].Name = cam
	for _, r := range m.Relays() {
		q.HopIDs[r.Name()] = r.ID()
	}
	answer, err := whatif.Ask(q)
	if err != nil || answer.Restless {
		t.Fatalf("%+v, %v", answer, err)
	}
	agrees := func(when string, lost []string, way func(whatif.Route) []string, mbps func(whatif.Link) float64) {
		t.Helper()
		for _, r := range answer.Routes {
			if slices.Contains(lost, r.Relay) {
				continue
			}
			if got := m.Relay(r.Relay).Hops(cam); !slices.Equal(got, way(r)) {
				t.Errorf("%s, %s pulls over %v; the what-if says %v", when, r.Relay, got, way(r))
			}
		}
		groups := make(map[string]uint64)
		for _, l := range m.Links() {
			groups[l.String()] = l.Groups()
		}
		time.Sleep(3 * simmesh.Every)
		for _, l := range m.Links() {
			named := slices.ContainsFunc(answer.Links, func(a whatif.Link) bool {
				return mbps(a) > 0 && (l.String() == a.Sender+"-"+a.Receiver || l.String() == a.Receiver+"-"+a.Sender)
			})
			if flows := l.Groups() > groups[l.String()]; flows != named {
				t.Errorf("%s, groups flow over %s: %v; the what-if says %v", when, l, flows, named)
			}
		}
	}

	time.Sleep(3 * time.Second)
	for _, r := range regions {
		m.Subscribe(r+"1", cam)
		m.Subscribe(r+"2", cam)
	}
	time.Sleep(6 * time.Second)
	agrees("before", nil, func(r whatif.Route) []string { return r.Before }, func(l whatif.Link) float64 { return l.Mbps.Before })

	for _, id := range q.Then.Lost {
		m.Relay(id).Crash()
	}
	for _, ends := range q.Then.Cut {
		m.Cut(ends[0] + "-" + ends[1])
	}
	if q.Changed != nil {
		_, entries = linksOf(q.Changed)
		for _, name := range names {
			m.Link(name).Reconfigure(entries[name])
		}
	}
	time.Sleep(20 * time.Second) // beyond the idle timeout of sessions, and the time for which a relay counts as carrying
	agrees("after", q.Then.Lost, func(r whatif.Route) []string { return r.After }, func(l whatif.Link) float64 { return l.Mbps.After })
}

package cluster_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/cluster/internal/simmesh"
	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// regions of the simulated fleet, home first. Each has an origin of its name, and an edge with a 1 behind that.
var regions = []string{"east", "west", "south"}

const (
	noPairs  = `{}`
	allPairs = `{"east": {"south": 50, "west": 10}, "west": {"south": 5}}`
)

// simFleet is a mesh with the links that the control API hands out, a publisher at all origins, and a viewer at each
// edge. Nothing changes the links later, as if the API were down.
type simFleet struct {
	*simmesh.Mesh
	publisher *simmesh.Publisher
	viewers   map[string]*simmesh.Viewer // by region
}

func startFleet(t *testing.T, linkCosts string, prepare ...func(*simmesh.Mesh) *simmesh.Mesh) simFleet {
	t.Helper()
	return startFleetNear(t, "", linkCosts, prepare...)
}

// startFleetNear is startFleet with a publisher that names a region; "" = near origins are off.
func startFleetNear(t *testing.T, near, linkCosts string, prepare ...func(*simmesh.Mesh) *simmesh.Mesh) simFleet {
	t.Helper()
	var listed, names []string
	for _, r := range regions {
		listed = append(listed, fmt.Sprintf(`{"id": %[1]q, "origin": {"id": %[1]q, "url": "https://%[1]s/"}, "edges": [{"id": "%[1]s1", "url": "https://%[1]s1/"}]}`, r))
	}
	file, err := fleet.Parse([]byte(`{"home": "east", "near_origins": ` + fmt.Sprint(near != "") + `, "link_costs": ` + linkCosts + `, "regions": [` + strings.Join(listed, ",") + `]}`))
	if err != nil {
		t.Fatal(err)
	}
	state, entries := fleet.NewState(time.Now(), file), make(map[string]peers.Entry)
	for _, r := range regions {
		for _, id := range []string{r, r + "1"} {
			list, _ := state.Mesh("https://" + id)
			for _, p := range list {
				names = append(names, id+"-"+p.ID)
				entries[id+"-"+p.ID] = peers.Entry{Cost: peers.Fixed(p.Cost), Egress: peers.Fixed(p.Egress), Upstream: p.Upstream, Capacity: p.Capacity}
			}
		}
	}
	f := simFleet{Mesh: simmesh.Prepare(t, latency, names...), viewers: make(map[string]*simmesh.Viewer)}
	for name, e := range entries {
		f.Link(name).Configure(e)
	}
	for _, p := range prepare {
		p(f.Mesh)
	}
	f.Start()
	var origins []string
	for _, o := range state.OriginsNear(near).All {
		origins = append(origins, o.ID)
	}
	f.publisher = f.Publish(origins[0], cam)
	f.publisher.Spread(origins...)
	time.Sleep(3 * time.Second)
	for _, r := range regions {
		f.viewers[r] = f.Subscribe(r+"1", cam)
	}
	time.Sleep(5 * time.Second)
	return f
}

// flows fails unless exactly these links carry the broadcast.
func (f simFleet) flows(t *testing.T, want string) {
	t.Helper()
	var used []string
	for _, l := range f.Links() {
		if l.Subscriptions() > 0 {
			used = append(used, l.String())
		}
	}
	if got := strings.Join(used, " "); got != want {
		t.Errorf("links in use: %s, want %s", got, want)
	}
}

// TestFleetWhileAllIsWell: origins pull from home and edges from their origin, unless link_costs names a cheaper way.
func TestFleetWhileAllIsWell(t *testing.T) {
	testtool.SlowWithRace(t)
	for costs, want := range map[string]string{
		noPairs:  "east1-east west-east west1-west south-east south1-south",
		allPairs: "east1-east west-east west1-west south-west south1-south",
	} {
		inBubble(t, func(t *testing.T) { startFleet(t, costs).flows(t, want) })
	}
}

// TestFleetLosesAnOrigin: whichever origin dies, every edge resumes within 2 s and loses nothing.
func TestFleetLosesAnOrigin(t *testing.T) {
	testtool.SlowWithRace(t)
	for name, costs := range map[string]string{"spare links": noPairs, "priced pairs": allPairs} {
		for _, dead := range regions {
			t.Run(name+"/"+dead, func(t *testing.T) {
				testtool.SlowUnless(t, costs == noPairs && dead == "east")
				inBubble(t, func(t *testing.T) {
					startFleet(t, costs).outlives(t, dead, 2*time.Second)
				})
			})
		}
	}
}

// TestProtectedInAFleet: edges pull the second copy over their spare links, so the death of an origin other than the
// publisher's shows nowhere.
func TestProtectedInAFleet(t *testing.T) {
	testtool.Slow(t)
	testtool.SlowWithRace(t)
	for _, dead := range regions[1:] {
		inBubble(t, func(t *testing.T) {
			f := startFleet(t, allPairs, protect)
			for region := range f.viewers {
				if got := f.Relay(region + "1").Origin().Protection(cam); got != route.Protected {
					t.Errorf("at the edge in the %s: %v", region, got)
				}
			}
			f.Relay(dead).Crash()
			time.Sleep(3 * time.Second)
			for region, v := range f.viewers {
				tally := v.Tally(f.publisher) // of whole groups, which come Every apart
				if tally.Longest > simmesh.Every+100*time.Millisecond || len(tally.Missing) > 0 || v.Since(f.publisher, time.Now().Add(-time.Second)) == 0 {
					t.Errorf("without the %s origin the viewer in the %s got %+v", dead, region, tally)
				}
			}
		})
	}
}

// TestEdgeIsNoWayBetweenOrigins: an origin that has lost all others gets nothing from its edge, which still serves.
func TestEdgeIsNoWayBetweenOrigins(t *testing.T) {
	testtool.Slow(t)
	testtool.SlowWithRace(t)
	inBubble(t, func(t *testing.T) {
		f := startFleet(t, noPairs)
		f.publisher.Spread("east")
		f.Cut("south-east", "south-west")
		time.Sleep(20 * time.Second)
		via(t, f.viewers["south"], "east")
		if f.Relay("south").Lists(cam) {
			t.Errorf("the southern origin has a route through %s", f.Relay("south").Via(cam))
		}
	})
}

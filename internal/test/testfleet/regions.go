package testfleet

import (
	"fmt"
	"maps"
	"testing"

	"github.com/moqmesh/moqmesh/internal/up/plan"
)

// Region is a region of a [Fleet]. Its relays have the ids ID-origin, ID-edge1, ID-edge2 and so on.
type Region struct {
	ID    string
	Edges int // the number of edge relays; without any, the origin serves the viewers
}

// NewTwoRegions configures a fleet of the same shape as configs/fleet: east and west, with an edge each, and TLS.
func NewTwoRegions(t *testing.T) *Fleet {
	t.Helper()
	f := New(t, Options{TLS: true, Edges: 1, Regions: []Region{{ID: "west", Edges: 1}}})
	f.SetFleetFile(t, Settings{"link_costs.east.west": 10})
	return f
}

// NewThreeRegions adds a southern region to those of [NewTwoRegions], with a priced link to home and a spare link to the west.
func NewThreeRegions(t *testing.T) *Fleet {
	t.Helper()
	f := New(t, Options{TLS: true, Edges: 1, Regions: []Region{{ID: "west", Edges: 1}, {ID: "south", Edges: 1}}})
	f.SetFleetFile(t, Settings{"link_costs.east.west": 10, "link_costs.east.south": 50})
	return f
}

// addRegions configures the origins and edges, and writes the fleet file. The first region is home.
func (f *Fleet) addRegions(t *testing.T, regions []Region) {
	var listed []plan.Region
	for _, region := range regions {
		listed = append(listed, f.addRegion(t, region))
	}
	f.Origin = f.Relays[0]
	f.fleetFile = f.plan.Fleet(listed...)
	f.writeFleetFile(t)
	if len(regions) == 1 {
		return
	}
	// The plan has no coordinator file, but operators who install several regions get one from configs/fleet.
	for _, r := range f.Relays {
		routes := Settings{"cluster.coordinator_file": f.Folder.Path("cache/" + r.name + "-coordinator.json")}
		r.Set(routes)
		r.Agent.Set(routes)
	}
}

// addRegion configures the relays of a region. They get their links from the API, if there is one.
func (f *Fleet) addRegion(t *testing.T, region Region) plan.Region {
	add := func(name string, peers ...*Relay) *Relay {
		if f.Control == nil {
			return f.AddRelay(t, name, peers...)
		}
		return f.addListedRelay(t, name)
	}
	origin := add(region.ID + "-origin")
	f.Relays = append(f.Relays, origin)
	listed := plan.Region{ID: region.ID, Origin: origin.node}
	for i := range region.Edges {
		edge := add(fmt.Sprint(region.ID, "-edge", i+1), origin)
		f.Relays = append(f.Relays, edge)
		f.Edges = append(f.Edges, edge)
		listed.Edges = append(listed.Edges, edge.node)
	}
	return listed
}

// Relay returns the relay with an id, such as "west-edge1". It panics if there is none.
func (f *Fleet) Relay(id string) *Relay {
	for _, r := range f.Relays {
		if r.ID() == id {
			return r
		}
	}
	panic("the fleet has no relay " + id)
}

// SetFleetFile changes keys of the fleet file. A running API reads the file again by itself.
func (f *Fleet) SetFleetFile(t *testing.T, changes Settings) {
	t.Helper()
	f.fleetFile = f.fleetFile.With(changes)
	f.writeFleetFile(t)
}

// SetFleetEntry changes keys of a region or a relay in the fleet file.
func (f *Fleet) SetFleetEntry(t *testing.T, id string, changes Settings) {
	t.Helper()
	regions, _ := f.fleetFile.Fixed["regions"].([]Settings)
	for _, region := range regions {
		edges, _ := region["edges"].([]Settings)
		for _, entry := range append([]Settings{region, region["origin"].(Settings)}, edges...) {
			if entry["id"] == id {
				maps.Copy(entry, changes)
				f.writeFleetFile(t)
				return
			}
		}
	}
	t.Fatalf("the plan has no region or relay %s", id)
}

func (f *Fleet) writeFleetFile(t *testing.T) {
	t.Helper()
	f.writeSettings(t, plan.FleetPart, f.fleetFile)
}
